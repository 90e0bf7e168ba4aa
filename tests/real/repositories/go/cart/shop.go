package cart

import "github.com/dustin/go-humanize"

func Total(price, count int64) string {
	return humanize.Comma(price + count)
}
