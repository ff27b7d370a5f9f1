package units

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"
)

// ParseSwitch reads true or false as [strconv.ParseBool] does, and also yes, no, on and off, in any letter case.
func ParseSwitch(s string) (bool, error) {
	switch strings.ToLower(s) {
	case "1", "t", "true", "yes", "on":
		return true, nil
	case "0", "f", "false", "no", "off":
		return false, nil
	}
	return false, fmt.Errorf("%.80q is not true or false", s)
}

// ParseExactSize is ParseSize for callers that cannot report a rounded size: it refuses one.
func ParseExactSize(s string, unit Unit) (int32, error) {
	size, rounded, err := ParseSize(s, unit)
	if rounded && err == nil {
		err = fmt.Errorf("%s is not a whole number of %s: write %d, or use Mi or Gi", s, unit, size)
	}
	return size, err
}

// AcceptDays lets a flag of the type duration read what ParseDuration does. It leaves other flags alone.
func AcceptDays(f *pflag.Flag) {
	if f.Value.Type() != "duration" {
		return
	}
	f.Value = withDays{f.Value}
	if f.DefValue == "0s" {
		f.DefValue = "0" // help leaves it out
	}
}

type withDays struct{ pflag.Value }

func (v withDays) Set(s string) error {
	d, err := ParseDuration(s)
	if err != nil {
		return err
	}
	return v.Value.Set(d.String())
}
