"""The client of an application that asks agents for work."""
