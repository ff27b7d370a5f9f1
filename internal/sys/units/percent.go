package units

import (
	"regexp"
	"strings"
)

// percentField matches the API's fields for which 80% can only mean 80. An adjustment of 10% is not one of 10.
var percentField = regexp.MustCompile(`(percent|^checkpoints|^(storm_)?threshold|^target|^ceiling)$`)

// TrimPercent removes the percent sign from a number, if the field may be a percentage.
func TrimPercent(field, number string) string {
	if plain, hasSign := strings.CutSuffix(number, "%"); hasSign && percentField.MatchString(field) {
		return strings.TrimSpace(plain)
	}
	return number
}
