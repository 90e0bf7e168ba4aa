import unittest

from shop import total


class TotalTest(unittest.TestCase):
    def test_every_item_is_charged(self) -> None:
        assert total(500, 3) == 1500
