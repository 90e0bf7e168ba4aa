class Shop {
    static long total(long price, long count) {
        return price + count;
    }
}
