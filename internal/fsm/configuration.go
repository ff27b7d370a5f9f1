package fsm

import (
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// configurationLine is a configuration with its versions. It is replaced as a whole.
type configurationLine struct {
	record   *autoscaling.Configuration
	versions []*autoscaling.ConfigurationVersion // by version
}

var configurations = records[autoscaling.Configuration]{
	key: func(c *autoscaling.Configuration) key { return key{a: string(c.UID)} },
	check: func(st *state, c *autoscaling.Configuration) error {
		if c.Deleted {
			return nil
		}
		return checkName(&st.configurationNames, c.Meta)
	},
	put: func(st *state, c *autoscaling.Configuration) (*autoscaling.Configuration, error) {
		prev := st.line(c.UID)
		if prev == nil {
			st.replaceLine(nil, &configurationLine{record: c})
			return nil, nil
		}
		st.replaceLine(prev, &configurationLine{record: c, versions: prev.versions})
		return prev.record, nil
	},
	remove: func(st *state, id key) *autoscaling.Configuration {
		prev := st.line(autoscaling.UID(id.a))
		if prev == nil {
			return nil
		}
		st.replaceLine(prev, nil)
		return prev.record
	},
	all: func(st *state) iter.Seq[*autoscaling.Configuration] {
		return under(st.configurations.all(st.mutable), func(l *configurationLine) iter.Seq[*autoscaling.Configuration] {
			return one(l.record)
		})
	},
}

func versionNumber(v *autoscaling.ConfigurationVersion) int32 { return v.Version }

var versions = records[autoscaling.ConfigurationVersion]{
	permanent: true, // they go with their configuration
	key: func(v *autoscaling.ConfigurationVersion) key {
		return key{a: string(v.Configuration), n: uint64(v.Version)}
	},
	put: func(st *state, v *autoscaling.ConfigurationVersion) (*autoscaling.ConfigurationVersion, error) {
		if st.line(v.Configuration) == nil {
			return nil, fmt.Errorf("configuration %q does not exist", v.Configuration)
		}
		return st.replaceVersion(v.Configuration, v.Version, v), nil
	},
	remove: func(st *state, id key) *autoscaling.ConfigurationVersion {
		return st.replaceVersion(autoscaling.UID(id.a), int32(id.n), nil)
	},
	all: func(st *state) iter.Seq[*autoscaling.ConfigurationVersion] {
		return under(st.configurations.all(st.mutable), func(l *configurationLine) iter.Seq[*autoscaling.ConfigurationVersion] {
			return each(l.versions)
		})
	},
}

func (st *state) line(configuration autoscaling.UID) *configurationLine {
	l, _ := st.configurations.get(configuration)
	return l
}

// replaceLine puts next in the place of prev. Either may be nil.
func (st *state) replaceLine(prev, next *configurationLine) {
	if prev != nil && !prev.record.Deleted {
		st.configurationNames.delete(st.mutable, name(prev.record.Namespace, prev.record.ID))
	}
	if next == nil {
		st.configurations.delete(st.mutable, prev.record.UID)
		return
	}
	edit(&st.configurations, st.mutable).set(next.record.UID, next)
	if !next.record.Deleted {
		edit(&st.configurationNames, st.mutable).set(name(next.record.Namespace, next.record.ID), next.record.UID)
	}
}

// replaceVersion replaces a version of a configuration that exists. It returns the
// version that was there, if any.
func (st *state) replaceVersion(
	configuration autoscaling.UID, version int32, next *autoscaling.ConfigurationVersion,
) *autoscaling.ConfigurationVersion {
	l := st.line(configuration)
	edit(&st.configurations, st.mutable).set(configuration, &configurationLine{
		record: l.record, versions: replace(l.versions, version, next, versionNumber),
	})
	return find(l.versions, version, versionNumber)
}

// Configuration returns the configuration, Deleted or not. Lookups by name and lists leave Deleted ones out.
func (r Reader) Configuration(uid autoscaling.UID) *autoscaling.Configuration {
	if l := r.st.line(uid); l != nil {
		return l.record
	}
	return nil
}

func (r Reader) ConfigurationByID(namespace, id string) *autoscaling.Configuration {
	uid, _ := r.st.configurationNames.get(name(namespace, id))
	return r.Configuration(uid)
}

// Configurations returns the configurations of a namespace by id, or all of them by
// namespace and id if the namespace is empty.
func (r Reader) Configurations(namespace string) iter.Seq[*autoscaling.Configuration] {
	return named(r, &r.st.configurationNames, prefix(namespace), r.Configuration)
}

// DeletedConfigurations returns the configurations that are Deleted, by uid. It reads all configurations.
func (r Reader) DeletedConfigurations() (deleted []*autoscaling.Configuration) {
	for c := range configurations.all(r.st) {
		if c.Deleted {
			deleted = append(deleted, c)
		}
	}
	return deleted
}

func (r Reader) ConfigurationVersion(uid autoscaling.UID, version int32) *autoscaling.ConfigurationVersion {
	if l := r.st.line(uid); l != nil {
		return find(l.versions, version, versionNumber)
	}
	return nil
}

// ConfigurationVersions returns the versions of a configuration, oldest first.
func (r Reader) ConfigurationVersions(uid autoscaling.UID) iter.Seq[*autoscaling.ConfigurationVersion] {
	if l := r.st.line(uid); l != nil {
		return each(l.versions)
	}
	return none
}

// PutConfiguration panics if another configuration has the name.
func (tx *Tx) PutConfiguration(c *autoscaling.Configuration) { tx.put(kindConfiguration, c) }

// PutConfigurationVersion panics if the configuration does not exist.
func (tx *Tx) PutConfigurationVersion(v *autoscaling.ConfigurationVersion) { tx.put(kindVersion, v) }

// DeleteConfiguration deletes the configuration with its versions.
func (tx *Tx) DeleteConfiguration(uid autoscaling.UID) {
	if l := tx.st.line(uid); l != nil {
		st := tx.st
		tx.deleteTree(kindConfiguration, key{a: string(uid)}, func() { st.replaceLine(nil, l) })
	}
}
