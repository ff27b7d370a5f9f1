package docker

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
)

func TestASpecIsCheckedAsDockerWould(t *testing.T) {
	port := func(value string) providers.MachineSpec {
		return providers.MachineSpec{Image: "shop", Ports: []int32{8080}, Env: map[string]string{"PORT": value}}
	}
	writable := []byte(`{"volumes": ["data:/d:rw"]}`)
	for _, c := range []struct {
		spec providers.MachineSpec
		want string
	}{
		{providers.MachineSpec{Image: "Shop/App:1"}, "lower case"},
		{providers.MachineSpec{Image: "https://registry.example.com/shop:2"}, "without a scheme"},
		{providers.MachineSpec{Image: "shop:2 "}, "must be"},
		{providers.MachineSpec{Image: "Registry.example.com:5000/shop:V2"}, ""},
		{providers.MachineSpec{Image: "shop@sha256:" + strings.Repeat("a", 64)}, ""},
		{providers.MachineSpec{Image: strings.Repeat("a", 64)}, ""},
		{port("8080"), ""},
		{port("80"), "to the first of ports: 8080"},
		{providers.MachineSpec{Image: "shop", Config: writable}, ""},
		{providers.MachineSpec{Image: "shop", Config: []byte(`{"volumes": ["data"]}`)}, "must be NAME:PATH"},
	} {
		if err := new(Provider).ValidateSpec(c.spec); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, want %q", c.spec, err, c.want)
		}
	}
	if m, err := mountOf("data:/d:rw"); err != nil || m.ReadOnly || m.Target != "/d" {
		t.Errorf("%+v, %v", m, err)
	}
}
