"""Types, errors and helpers that every other part of the SDK uses."""
