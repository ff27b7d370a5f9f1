package autoscaling

// ArchitectureLabel selects hosts by Host.Architecture. It is not among their Settings.Labels, which callers compare
// and replace as a whole, but a label there with this key wins.
const ArchitectureLabel = "as.architecture"

// Site is a host, or one that could be rented, as far as it decides which images run there.
type Site struct {
	Host         string `cbor:"1,keyasint,omitempty"`
	Architecture string `cbor:"2,keyasint,omitempty"` // "": unknown
	Rented       bool   `cbor:"3,keyasint,omitempty"`
	Type         string `cbor:"4,keyasint,omitempty"` // of a rented host, if known
}

// Site returns the host's site, without its type.
func (h *Host) Site() Site {
	return Site{Host: h.ID, Architecture: h.Architecture, Rented: h.IsBought()}
}

// MatchesSelector reports whether a host with the labels and the architecture has all labels of the selector.
func MatchesSelector(selector, labels map[string]string, architecture string) bool {
	for key, wanted := range selector {
		value, exists := labels[key]
		if !exists && key == ArchitectureLabel {
			value = architecture
			exists = architecture != ""
		}
		if !exists || value != wanted {
			return false
		}
	}
	return true
}

// Mismatch records that the image of a version has failed on a host because of the host's architecture.
type Mismatch struct {
	Content string `cbor:"1,keyasint,omitempty"` // the Digest of the version
	Site    Site   `cbor:"2,keyasint,omitempty"`
}

// Excludes reports whether the image would fail on the site, too. Any other fixed host may emulate the image's
// architecture, so each is tried. Rented hosts are alike: one stands for all of its architecture, and for all of its
// type whose architecture is not known yet.
func (m Mismatch) Excludes(s Site) bool {
	switch {
	case !m.Site.Rented || !s.Rented:
		return s.Host == m.Site.Host && s.Architecture == m.Site.Architecture
	case s.Architecture == "":
		return s.Type == m.Site.Type
	}
	return s.Architecture == m.Site.Architecture
}

// MismatchesOf returns the mismatches of the version.
func (g *Group) MismatchesOf(v *ConfigurationVersion) (found []Mismatch) {
	for _, m := range g.Mismatches {
		if m.Content == v.Digest {
			found = append(found, m)
		}
	}
	return found
}

// CannotRunOn reports whether the group has found that the version's image does not run on the host.
func (g *Group) CannotRunOn(v *ConfigurationVersion, h *Host) bool {
	for _, m := range g.Mismatches {
		if m.Content == v.Digest && m.Excludes(h.Site()) {
			return true
		}
	}
	return false
}

// MayRunOn reports whether the version's selector and its image allow the host.
func (g *Group) MayRunOn(v *ConfigurationVersion, h *Host) bool {
	return h.HasLabels(v.Template.HostSelector) && !g.CannotRunOn(v, h)
}
