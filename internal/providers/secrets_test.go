package providers

import "testing"

func TestAMaskHidesValuesAndTheirParts(t *testing.T) {
	for _, test := range []struct{ value, text, want string }{
		{"hunter2", "login with hunter2 failed", "login with *** failed"},
		{"hunter2", "hunter2hunter2 hunter", "*** hunter"},
		{"pg://u:correct-horse@db", `bad password "correct-horse"`, `bad password "***"`},
		{"correct-horse-battery", "cut: correct-hor", "cut: ***"},
		{"first line\r\nsecond line\n", "got second line", "got ***"},
		{"1", "dial 10.0.0.11:5432", "dial 10.0.0.11:5432"},
		{"1234", "pin 1234", "pin ***"},
		{"", "text", "text"},
	} {
		var m Mask
		m.Add(test.value)
		if got := m.Apply(test.text); got != test.want {
			t.Errorf("%q in %q: %q, want %q", test.value, test.text, got, test.want)
		}
	}
}

func TestSecretsNeedAProviderWithVariables(t *testing.T) {
	spec := MachineSpec{Secrets: map[string]Secret{"A": {}}}
	if with, without := UnusedField(spec, []string{"env"}), UnusedField(spec, []string{"image"}); with != "" || without != "secret_env" {
		t.Errorf("unused with env: %q; without: %q", with, without)
	}
}
