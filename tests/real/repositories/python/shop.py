import psycopg


def total(price: int, count: int) -> int:
    query = "select price + count from (values (%s, %s)) as item (price, count)"
    with psycopg.connect() as connection:
        [(amount,)] = connection.execute(query, (price, count))
    return amount
