//! Third-party programs with large downloads. Only `make test-real` runs these.

mod rabbitmq;
