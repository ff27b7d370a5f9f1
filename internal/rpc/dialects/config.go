package dialects

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Config says what the requests of dialects mean where they cannot say it themselves.
type Config struct {
	// Enabled names the dialects that are served.
	Enabled []string
	// Compute, Balancer and AccessList name the providers that requests mean.
	Compute, Balancer, AccessList string
	// Aliases maps a cloud's id of a zone, subnet, pool or database to NAME or PROVIDER/NAME.
	Aliases map[string]string
	// InstanceTypes adds to the built-in types, and replaces those of the same name.
	InstanceTypes map[string]InstanceType
	// KeepWithoutEffect has those names of Keepable that are stored and returned instead of being refused.
	KeepWithoutEffect []string
	// RejectsTypes reports whether a compute provider takes only sizes. It may be nil.
	RejectsTypes func(provider string) bool
	// IgnoresTypes reports whether a compute provider accepts types, but acts only on sizes. It may be nil.
	IgnoresTypes func(provider string) bool

	fallbacks map[string]InstanceType // those of fallbackTypes that the operator has not defined
}

// InstanceType is the size of a machine.
type InstanceType struct{ CPUMillis, MemoryMiB int64 }

// builtinTypes returns the clouds' common types with up to 16 cores.
func builtinTypes() map[string]InstanceType {
	types := map[string]InstanceType{
		"t3.nano": {2000, 512}, "t3.micro": {2000, 1024}, "t3.small": {2000, 2048}, "t3.medium": {2000, 4096},
		"t3.large": {2000, 8192}, "t3.xlarge": {4000, 16384}, "t3.2xlarge": {8000, 32768},
		"s6.small.1": {1000, 1024}, "s6.medium.2": {1000, 2048}, "s6.medium.4": {1000, 4096},
	}
	gibPerCore := map[string]int64{"c5.%s": 2, "m5.%s": 4, "r5.%s": 8, "ecs.c6.%s": 2, "ecs.g6.%s": 4, "s6.%s.2": 2, "s6.%s.4": 4}
	for size, cores := range map[string]int64{"large": 2, "xlarge": 4, "2xlarge": 8, "4xlarge": 16} {
		for family, gib := range gibPerCore {
			types[fmt.Sprintf(family, size)] = InstanceType{cores * 1000, cores * gib * 1024}
		}
	}
	return types
}

// fallbackTypes returns the types that are sizes only for a provider that rejects types. Others rely on getting the name.
func fallbackTypes() map[string]InstanceType {
	return map[string]InstanceType{
		"t2.nano": {1000, 512}, "t2.micro": {1000, 1024}, "t2.small": {1000, 2048}, "t2.medium": {2000, 4096},
		"t2.large": {2000, 8192}, "t2.xlarge": {4000, 16384}, "t2.2xlarge": {8000, 32768},
	}
}

// withBuiltinTypes returns the configuration with the whole table of types.
func (c Config) withBuiltinTypes() *Config {
	c.fallbacks = fallbackTypes()
	for name := range c.InstanceTypes {
		delete(c.fallbacks, name)
	}
	types := builtinTypes()
	maps.Copy(types, c.fallbacks)
	maps.Copy(types, c.InstanceTypes)
	c.InstanceTypes = types
	return &c
}

// TypeNames returns the names of all instance types, sorted.
func (c *Config) TypeNames() []string { return slices.Sorted(maps.Keys(c.InstanceTypes)) }

// customType names a size that is not in the table, in thousandths of a core and MiB.
const customType = "custom.%d-%d"

// Size returns the size of a type of the table, or of one that Call.InstanceType has named.
func (c *Config) Size(name string) (InstanceType, bool) {
	t, ok := c.InstanceTypes[name]
	if !ok {
		_, err := fmt.Sscanf(name, customType, &t.CPUMillis, &t.MemoryMiB)
		ok = err == nil && name == fmt.Sprintf(customType, int32(t.CPUMillis), int32(t.MemoryMiB))
	}
	return t, ok
}

// Zone returns the zone that a cloud's zone, subnet or vSwitch stands for.
func (c *Config) Zone(id string) string {
	_, name := c.resolve(id, "")
	return name
}

// Pool returns the pool that a cloud's load balancer or target group stands for.
func (c *Config) Pool(id string) (provider, pool string) { return c.resolve(id, c.Balancer) }

// List returns the access list that a cloud's database stands for.
func (c *Config) List(id string) (provider, list string) { return c.resolve(id, c.AccessList) }

// PoolID returns an id for which Pool returns the pool.
func (c *Config) PoolID(provider, pool string) string { return c.idOf(provider, pool, c.Balancer) }

// ListID returns an id for which List returns the list.
func (c *Config) ListID(provider, list string) string { return c.idOf(provider, list, c.AccessList) }

func (c *Config) resolve(id, defaultProvider string) (provider, name string) {
	if alias, ok := c.Aliases[id]; ok {
		id = alias
	}
	if provider, name, ok := strings.Cut(id, "/"); ok {
		return provider, name
	}
	return defaultProvider, id
}

func (c *Config) idOf(provider, name, defaultProvider string) string {
	if p, n := c.resolve(name, defaultProvider); p == provider && n == name {
		return name
	}
	return provider + "/" + name
}
