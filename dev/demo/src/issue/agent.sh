# shellcheck shell=sh
# The demo's coding agent. It makes one model call, so that its turn has a cost, and a fixed change.
test -f greet.py
curl -fsS -o /dev/null "$OPENAI_BASE_URL/chat/completions" \
    -H "Authorization: Bearer $OPENAI_API_KEY" -H 'Content-Type: application/json' \
    -d '{"model": "'"$DEVART_MODEL"'", "messages": [{"role": "user", "content": "Fix greet()."}]}'

cat >greet.py <<'END'
def greet(name: str) -> str:
    """Returns the greeting for the shop's home page."""
    return f"Hello, {name.strip() or 'world'}!"
END
cat >test_greet.py <<'END'
import unittest

from greet import greet


class GreetTest(unittest.TestCase):
    def test_a_name_is_greeted(self) -> None:
        self.assertEqual(greet("Ada"), "Hello, Ada!")

    def test_a_blank_name_greets_the_world(self) -> None:
        self.assertEqual(greet(" "), "Hello, world!")
END
python3 -m unittest
echo 'A blank name now gets "Hello, world!". I added two tests, and both pass.'
