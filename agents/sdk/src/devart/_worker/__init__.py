"""The run loop: claiming tasks, running handlers, heartbeats and shutdown."""
