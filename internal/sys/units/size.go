// Package units reads sizes, CPU, durations and times as people write them in flags and files. Its errors quote the
// value and show a valid one; the caller adds the flag or the field.
package units

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strings"
)

// Unit is the unit of a field that holds a size, in bytes.
type Unit int64

// The units of the API's fields.
const (
	MiB Unit = 1 << 20
	GiB Unit = 1 << 30
)

func (u Unit) String() string {
	if u == GiB {
		return "GiB"
	}
	return "MiB"
}

var quantity = regexp.MustCompile(`^([-+]?(?:\d{1,20}(?:\.\d{0,20})?|\.\d{1,20})) ?([A-Za-z]*)$`)

// split returns the number and the unit of a quantity. The number is nil if the text is not a quantity.
func split(s string) (*big.Rat, string) {
	m := quantity.FindStringSubmatch(strings.TrimSpace(s))
	if m == nil {
		return nil, ""
	}
	n, _ := new(big.Rat).SetString(m[1])
	return n, m[2]
}

var bytesPer = map[string]int64{"k": 1e3, "m": 1e6, "g": 1e9, "t": 1e12, "ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40}

// ParseSize reads a size such as 512Mi, 1.5GiB or 1G (10⁹ bytes) and returns it in the unit, which a number without a
// unit has already. A size that is not a whole number of units is rounded up, and the caller should say so.
func ParseSize(s string, unit Unit) (size int32, rounded bool, err error) {
	n, suffix := split(s)
	factor := bytesPer[strings.TrimSuffix(strings.ToLower(suffix), "b")]
	switch {
	case n == nil, suffix != "" && factor == 0, suffix == "" && !n.IsInt():
		return 0, false, fmt.Errorf("%.80q is not a size, such as 512Mi, 2Gi or a whole number of %s", s, unit)
	case suffix == "m" || suffix == "g": // binary for Docker; m is a thousandth for Kubernetes
		upper := strings.ToUpper(strings.ReplaceAll(s, " ", ""))
		return 0, false, fmt.Errorf("%q is ambiguous: write %si for powers of 1024, or %s for powers of 1000", s, upper, upper)
	case suffix != "":
		n.Mul(n, big.NewRat(factor, int64(unit)))
	}
	if rounded = !n.IsInt(); rounded {
		if n.Cmp(big.NewRat(1, 1)) < 0 {
			return 0, false, fmt.Errorf("%s is less than 1 %s", s, unit)
		}
		n.SetInt(new(big.Int).Quo(n.Num(), n.Denom())).Add(n, big.NewRat(1, 1))
	}
	size, err = whole(s, n)
	return size, rounded, err
}

// ParseCPU reads an amount of CPU and returns it in thousandths of a CPU. 500 and 500m are thousandths; 0.5 and 2.0 are
// CPUs. A whole number from 10 on is thousandths also with a decimal point, since programs write 500 as 500.0.
func ParseCPU(s string) (int32, error) {
	n, suffix := split(s)
	if n != nil && suffix == "" && strings.Contains(s, ".") && (!n.IsInt() || n.Cmp(big.NewRat(10, 1)) < 0) {
		n.Mul(n, big.NewRat(1000, 1))
	}
	if n == nil || suffix != "" && suffix != "m" || !n.IsInt() {
		return 0, fmt.Errorf("%.80q is not an amount of CPU, such as 500m or 0.5 for half a CPU; the smallest step is 1m", s)
	}
	return whole(s, n)
}

var megabitsPer = map[string]int64{"": 1, "M": 1, "Mbps": 1, "Mbit": 1, "G": 1000, "Gbps": 1000, "Gbit": 1000}

// ParseBandwidth reads a bandwidth such as 100, 100M or 2.5Gbps and returns it in megabits per second.
func ParseBandwidth(s string) (int32, error) {
	n, suffix := split(s)
	if n == nil || megabitsPer[suffix] == 0 || !n.Mul(n, big.NewRat(megabitsPer[suffix], 1)).IsInt() {
		return 0, fmt.Errorf("%.80q is not a bandwidth, such as 100Mbps or 1Gbps", s)
	}
	return whole(s, n)
}

// whole converts a number that has no fraction.
func whole(s string, n *big.Rat) (int32, error) {
	if !n.Num().IsInt64() || n.Num().Int64() > math.MaxInt32 || n.Num().Int64() < math.MinInt32 {
		return 0, fmt.Errorf("%s is out of range", s)
	}
	return int32(n.Num().Int64()), nil
}
