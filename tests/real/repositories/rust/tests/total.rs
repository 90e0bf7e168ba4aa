#[test]
fn every_item_is_charged() {
    assert_eq!(shop::total(500, 3), "1500");
}
