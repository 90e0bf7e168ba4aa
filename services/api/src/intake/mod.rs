//! Reading request bodies within limits of size, memory and time, by client address.

pub mod body;
pub mod body_room;
pub mod client_address;
pub mod delivery_rooms;
