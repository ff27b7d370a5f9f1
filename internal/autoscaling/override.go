package autoscaling

// Override replaces the bounds of a group for a time, as "asctl group override web --min 20 --for 2h" does for a sale. The
// group's own min_size and max_size, its settings, are kept aside and hold again afterwards. So an apply does not undo an
// override.
//
// Group.Min and Group.Max are always the bounds that hold now, so no decision has to know of overrides. SetSettings is their
// only writer, and Settings returns what callers have set.
type Override struct {
	Order Order `cbor:"1,keyasint,omitempty"`
	// Min and Max are the bounds that the caller gave. At least one is set.
	Min *int32 `cbor:"2,keyasint,omitempty"`
	Max *int32 `cbor:"3,keyasint,omitempty"`
	// MinSetting and MaxSetting are the group's min_size and max_size.
	MinSetting int32 `cbor:"4,keyasint,omitempty"`
	MaxSetting int32 `cbor:"5,keyasint,omitempty"`
	// Wanted is the desired capacity that the group would have without the override, and Held the one that it got instead. For
	// a group of 3 and --min 20, they are 3 and 20.
	Wanted int32 `cbor:"6,keyasint,omitempty"`
	Held   int32 `cbor:"7,keyasint,omitempty"`
}

// Bounds returns the bounds in effect. A bound that the override omits is the group's setting, moved if it would cross the other.
func (o *Override) Bounds() (low, high int32) {
	switch {
	case o.Max == nil:
		return *o.Min, max(*o.Min, o.MaxSetting)
	case o.Min == nil:
		return min(o.MinSetting, *o.Max), *o.Max
	}
	return *o.Min, *o.Max
}

// Settings returns the spec with the bounds that callers have set, whatever an override makes of them.
func (g *Group) Settings() *GroupSpec {
	if g.Override == nil {
		return &g.GroupSpec
	}
	settings := g.GroupSpec
	settings.Min = g.Override.MinSetting
	settings.Max = g.Override.MaxSetting
	return &settings
}

// SetSettings gives the caller's own copy of a group its settings and its override, which may be nil.
func (g *Group) SetSettings(settings GroupSpec, override *Override) {
	g.GroupSpec = settings
	g.Override = nil
	if override == nil {
		return
	}
	g.Override = new(*override)
	g.Override.MinSetting = settings.Min
	g.Override.MaxSetting = settings.Max
	g.Min, g.Max = g.Override.Bounds()
}

// DesiredWithoutOverride returns the desired capacity that the group would have without its override, from which its size after
// the override follows. That is Wanted while Desired is still Held, or while the minimum keeps Desired above Wanted. Any other
// Desired was chosen after the override began, and stands.
func (g *Group) DesiredWithoutOverride() int32 {
	if g.Override == nil {
		return g.Desired
	}
	isHeldUp := g.Desired == g.Min && g.Override.Wanted < g.Desired
	if isHeldUp || g.Desired == g.Override.Held {
		return g.Override.Wanted
	}
	return g.Desired
}

// Clamp returns the size within the bounds that is closest to the given one.
func (g *GroupSpec) Clamp(size int32) int32 { return min(max(size, g.Min), g.Max) }
