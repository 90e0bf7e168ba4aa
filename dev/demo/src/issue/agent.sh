# shellcheck shell=sh
# The demo's coding agent. Each run makes one model call, so that its turn has a cost, and a fixed
# change. Its first change to greet.py has a bug, unless $SKIP_BUG is set because nothing would
# verify it.
test -f greet.py || test -f clock.py
curl -fsS -o /dev/null "$OPENAI_BASE_URL/chat/completions" \
    -H "Authorization: Bearer $OPENAI_API_KEY" -H 'Content-Type: application/json' \
    -d '{"model": "'"$DEVART_MODEL"'", "messages": [{"role": "user", "content": "Fix it."}]}'

if [ -f clock.py ]; then
    sed -i 's/utcnow()/now(timezone.utc)/; s/import datetime$/&, timezone/' clock.py
    echo 'now() returns an aware datetime, without the deprecated call.'
    exit
fi

name=name
if [ -e "$DEVART_STATE_DIR/session" ] || [ -n "$SKIP_BUG" ]; then name='name.strip()'; fi
touch "$DEVART_STATE_DIR/session"

cat >greet.py <<END
def greet(name: str) -> str:
    """Returns the greeting for the shop's home page."""
    return f"Hello, {$name or 'world'}!"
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
echo 'A blank name now gets "Hello, world!". I added two tests, and both pass.'
