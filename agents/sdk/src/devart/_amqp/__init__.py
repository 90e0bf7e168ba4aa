"""Task notifications over RabbitMQ."""
