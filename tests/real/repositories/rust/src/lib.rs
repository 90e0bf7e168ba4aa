pub fn total(price: u64, count: u64) -> String {
    itoa::Buffer::new().format(price + count).to_owned()
}
