"""Workspaces: folders whose changes are recorded with a task."""
