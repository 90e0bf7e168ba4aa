"""Function tools whose calls are recorded, replayed and approved."""
