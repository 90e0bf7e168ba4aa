"""Holds, settlements and charges."""
