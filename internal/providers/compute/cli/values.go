package cli

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// The fields of a group's configuration, such as the image and the zone, reach the cloud's program as jq variables of the
// command create. Programs interpret their arguments even without a shell, and each escapes differently, so a value with a
// special character is refused. So is a zone, network or provider_config whose variable create does not use: it would be
// ignored without a word.

// plainValue matches the values that may become a part of an argument. No program takes one for an option, for a file to
// read, or for its own syntax of lists.
var plainValue = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/-]*$`)

// checkValue returns an error that names the first text in the value which is not plain. Empty texts pass.
func checkValue(field string, value any) error {
	switch value := value.(type) {
	case nil:
	case []any:
		for _, item := range value {
			if err := checkValue(field, item); err != nil {
				return err
			}
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if !plainValue.MatchString(key) {
				return notPlain(field, key)
			}
			if err := checkValue(field+"."+key, value[key]); err != nil {
				return err
			}
		}
	default:
		if text := fmt.Sprint(value); text != "" && !plainValue.MatchString(text) {
			return notPlain(field, text)
		}
	}
	return nil
}

func notPlain(field, text string) error {
	return invalid("%s: %q cannot be passed to a program: it must begin with a letter or a digit, and have only those and . _ / -",
		field, text)
}

// userDataVariable is offered only to the input of create, since others can read a process's arguments.
const userDataVariable = "$userData"

var createVariables = []string{
	"$name", "$cluster", "$labels", "$image", "$type", "$zone", "$network", "$cpuMillis", "$memoryMib", "$config",
}

// fieldsOfVariables has the field of a configuration from which a variable of create comes.
var fieldsOfVariables = map[string]string{
	"$name": "name", "$cluster": "cluster", "$labels": "labels", "$image": "image", "$type": "instance_types", "$zone": "zone",
	"$network": "network", "$cpuMillis": "cpu_millis", "$memoryMib": "memory_mib", "$config": "provider_config",
}

func (p *Platform) createUses(variable string) bool {
	create := p.file.commands["create"]
	return create.args.uses(variable) || create.input.uses(variable)
}

// UsedFields implements providers.FieldUser. They are those whose variables create uses.
func (p *Platform) UsedFields() []string {
	fields := []string{"image", "ports"}
	for _, variable := range []string{"$type", "$cpuMillis", "$memoryMib"} {
		if p.createUses(variable) {
			fields = append(fields, fieldsOfVariables[variable])
		}
	}
	if p.createUses(userDataVariable) {
		fields = append(fields, "user_data")
	}
	return fields
}

// ValidateSpec implements cloud.Platform. It evaluates the expressions of create, so that the file of commands can
// refuse a specification by raising a jq error.
func (p *Platform) ValidateSpec(spec providers.MachineSpec) error {
	const placeholder = "example"
	spec.Labels = cloud.Server{Labels: spec.Labels}.LabelsWith(map[string]string{cloud.ClusterLabel: placeholder})
	v, err := p.variablesOf(placeholder, spec)
	if err != nil {
		return err
	}
	create := p.file.commands["create"]
	if _, err := create.arguments(context.Background(), v); err != nil {
		return err
	}
	_, err = create.inputOf(context.Background(), v)
	return err
}

// variablesOf returns the variables of create, or refuses the specification. An unset type, zone, network, size or
// user data is null.
func (p *Platform) variablesOf(name string, spec providers.MachineSpec) (variables, error) {
	config := map[string]any{}
	if err := spec.DecodeConfig(&config, "cli", "what the file of commands reads"); err != nil {
		return nil, err
	}
	if spec.Zone == "default" {
		spec.Zone = ""
	}
	v := variables{
		"$name": name, "$cluster": spec.Labels[cloud.ClusterLabel], "$labels": object(spec.Labels), "$config": config,
		"$image": spec.Image, "$type": orNull(spec.InstanceType), "$zone": orNull(spec.Zone), "$network": orNull(spec.Network),
		"$cpuMillis": orNull(int(spec.CPUMillis)), "$memoryMib": orNull(int(spec.MemoryMiB)),
		userDataVariable: orNull(spec.UserData),
	}
	for _, variable := range createVariables {
		if err := checkValue(fieldsOfVariables[variable], v[variable]); err != nil {
			return nil, err
		}
	}
	switch {
	case spec.InstanceType == "" && p.createUses("$type"):
		return nil, invalid("instance_types: the file of commands needs one")
	case len(config) > 0 && !p.createUses("$config"):
		return nil, invalid("provider_config: the file of commands does not use $config")
	case spec.Network != "" && !p.createUses("$network"):
		return nil, invalid("network: the file of commands does not use $network")
	case spec.Zone != "" && !p.createUses("$zone"):
		return nil, invalid("zone: the file of commands does not use $zone, so the only zone is \"default\"")
	}
	return v, nil
}

func orNull[T comparable](value T) any {
	var zero T
	if value == zero {
		return nil
	}
	return value
}

func object(labels map[string]string) map[string]any {
	o := map[string]any{}
	for key, value := range labels {
		o[key] = value
	}
	return o
}
