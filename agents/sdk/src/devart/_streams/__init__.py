"""Writing the output streams of tasks."""
