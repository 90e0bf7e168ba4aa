import currency from "currency.js";

export const total = (price, count) => currency(price + count).format();
