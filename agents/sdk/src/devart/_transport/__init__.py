"""HTTP requests to the API: connections, retries and response parsing."""
