pub fn total(price: u64, count: u64) -> String {
    itoa::Buffer::new().format(price + count).to_owned()
}

#[test]
fn every_item_is_charged() {
    assert_eq!(total(500, 3), "1500");
}
