package transcript

import "testing"

func TestShownOutputMayDifferOnlyInWhatVaries(t *testing.T) {
	const printed = "NAME  STATE  SIZE  AGE\nweb/i-0123456789abcdef0  IN_SERVICE  20  1m5s\ndone\n"
	for shown, isSame := range map[string]bool{
		"web/i-fedcba9876543210f IN_SERVICE 20 3s": true,
		"NAME STATE ...\n...\ndone":                true,
		"web/i-0123456789abcdef0 PENDING 20 1m5s":  false,
		"web/i-0123456789abcdef0 IN_SERVICE 2":     false,
		"done\nNAME":                               false,
		"done\ndone":                               false,
	} {
		if err := Compare(shown, printed); (err == nil) != isSame {
			t.Errorf("%q: got %v, want a match: %t", shown, err, isSame)
		}
	}
}
