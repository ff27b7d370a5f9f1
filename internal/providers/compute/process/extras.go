package process

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// extras are the provider_config of a configuration.
type extras struct {
	Port   string `json:"port"` // portDynamic: each instance has one of its own
	Expand bool   `json:"expand"`
}

const portDynamic = "dynamic"

func extrasOf(spec providers.MachineSpec) (x extras, err error) {
	return x, spec.DecodeConfig(&x, "process", `port ("dynamic") and expand (true or false)`)
}

func (x extras) expands() bool { return x.Expand || x.Port == portDynamic }

func checkProviderConfig(spec providers.MachineSpec) error {
	x, err := extrasOf(spec)
	switch {
	case err != nil:
		return err
	case x.Port != "" && x.Port != portDynamic:
		return invalid("provider_config: port must be %q, not %q", portDynamic, x.Port)
	case x.Port != "" && len(spec.Ports) == 0 && spec.Job == nil:
		return invalid("provider_config: a dynamic port stands for the first of ports, and there are none")
	case x.Port != "" && spec.Env["PORT"] != "":
		return invalid("env: PORT is set by the provider, to a dynamic port")
	}
	texts := arguments(spec)
	for _, value := range spec.Env {
		texts = append(texts, value)
	}
	usesPort := slices.ContainsFunc(texts, func(s string) bool { return strings.Contains(s, "${PORT}") })
	if x.Expand && usesPort && portVariable(spec) == "" {
		return invalid("ports: ${PORT} stands for the first port, and there is none")
	}
	return nil
}

// launchSpec returns the specification as the command gets it: with the machine's own port first, and with ${AS_ADDRESS}
// and ${PORT} expanded if it asks for that. Other variables are left to the command, which may be a shell.
func (r *record) launchSpec() providers.MachineSpec {
	spec := r.Spec
	if port := r.dynamicPort(); port != 0 {
		spec.Ports = []int32{int32(port)}
	}
	if x, _ := extrasOf(spec); !x.expands() {
		return spec
	}
	expand := strings.NewReplacer("${AS_ADDRESS}", r.Address, "${PORT}", portVariable(spec)).Replace
	spec.Command, spec.Args, spec.Env = nil, nil, map[string]string{}
	for _, arg := range arguments(r.Spec) {
		spec.Command = append(spec.Command, expand(arg))
	}
	for name, value := range r.Spec.Env {
		spec.Env[name] = expand(value)
	}
	return spec
}
