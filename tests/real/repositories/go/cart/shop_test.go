package cart

import "testing"

func TestEveryItemIsCharged(t *testing.T) {
	if got := Total(500, 3); got != "1,500" {
		t.Fatalf("the total is %s", got)
	}
}
