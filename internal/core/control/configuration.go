package control

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// CreateConfigurationRequest asks for a new configuration, as version 1.
type CreateConfigurationRequest struct {
	Namespace string
	NewMeta
	Template autoscaling.Template
}

// CreateConfiguration creates a configuration with its first version.
func (o Operations) CreateConfiguration(tx *fsm.Tx, req CreateConfigurationRequest) (*autoscaling.Configuration,
	*autoscaling.ConfigurationVersion, error) {
	c := autoscaling.Configuration{Meta: newMeta(tx, req.Namespace, req.NewMeta), Latest: 1, Default: 1}
	if err := autoscaling.ValidateMeta("configuration_id", &c.Meta); err != nil {
		return nil, nil, err
	}
	n, err := FindNamespace(tx.Reader, c.Namespace)
	if err != nil {
		return nil, nil, err
	}
	c.Namespace = n.ID // callers may name it by its uid
	if tx.ConfigurationByID(c.Namespace, c.ID) != nil {
		return nil, nil, alreadyExists(autoscaling.ConfigurationResource(c.Namespace, c.ID))
	}
	if err := o.checkTemplate(tx.Reader, c.Namespace, &req.Template); err != nil {
		return nil, nil, err
	}
	if err := checkSecrets(tx, c.Namespace, &req.Template, nil); err != nil {
		return nil, nil, err
	}
	if err := checkLimit("configurations", tx.Configurations(c.Namespace), MaxConfigurations); err != nil {
		return nil, nil, err
	}
	if err := checkQuota(tx.Reader, c.Namespace, autoscaling.QuotaConfigurations); err != nil {
		return nil, nil, err
	}
	if err := checkConfigurationNames(tx, &c); err != nil {
		return nil, nil, err
	}
	c.UID = tx.NewUID()
	v := newVersion(tx, c.UID, 1, req.Template)
	if err := o.Ownership.CheckCloud(tx, c.Namespace, v, "create configuration "+c.ID); err != nil {
		return nil, nil, err
	}
	v.DialectFields, c.DialectFields = c.DialectFields, nil
	tx.PutConfiguration(&c)
	tx.PutConfigurationVersion(v)
	tx.Emit(configurationEvent(&c, autoscaling.EventConfigurationCreated, note.Version(1)))
	return &c, v, nil
}

// checkTemplate checks what all providers have in common, and then asks the template's
// own provider.
func (o Operations) checkTemplate(r fsm.Reader, namespace string, t *autoscaling.Template) error {
	if err := autoscaling.ValidateTemplate(t); err != nil {
		return err
	}
	if err := o.Platform.ValidateTemplate(t); err != nil {
		return &autoscaling.Error{Reason: autoscaling.InvalidArgument, Field: "provider", Message: err.Error()}
	}
	if field, ignored := o.Platform.UnusedField(t); field != "" && !ignored {
		return autoscaling.FieldErrorf(field, "provider %q cannot give this to its machines", t.Provider)
	}
	return checkPushedImage(r, namespace, t)
}

func checkConfigurationNames(tx *fsm.Tx, c *autoscaling.Configuration) error {
	return checkExternalNames(&c.Meta, metas(func(c *autoscaling.Configuration) *autoscaling.Meta { return &c.Meta },
		tx.Configurations(c.Namespace)))
}

func newVersion(tx *fsm.Tx, uid autoscaling.UID, version int32, t autoscaling.Template) *autoscaling.ConfigurationVersion {
	return &autoscaling.ConfigurationVersion{
		Configuration: uid, Version: version, Digest: autoscaling.DigestTemplate(&t), CreateTime: tx.Now(), Template: t,
		HeedsCheck: true, PinsImage: t.Image != "",
	}
}

func configurationEvent(c *autoscaling.Configuration, t autoscaling.EventType, message note.Note) autoscaling.Event {
	return autoscaling.Event{Type: t, Namespace: c.Namespace, Subject: c.ID, Message: message}
}

// UpdateConfigurationRequest asks for a new version of a configuration. It has all
// fields, changed or not.
type UpdateConfigurationRequest struct {
	Name ConfigurationName
	Etag string // "": any revision

	Labels, ExternalNames, DialectFields map[string]string
	Template                             autoscaling.Template
	Default                              int32 // the default version; 0: as it is
}

// UpdateConfiguration creates a new version if the template or the dialect fields changed. Any other
// change keeps the version; a change of nothing writes nothing.
func (o Operations) UpdateConfiguration(tx *fsm.Tx, req UpdateConfigurationRequest) (*autoscaling.Configuration,
	*autoscaling.ConfigurationVersion, error) {
	was, err := FindConfiguration(tx.Reader, req.Name)
	if err != nil {
		return nil, nil, err
	}
	if err := checkEtag(autoscaling.ConfigurationResource(was.Namespace, was.ID), req.Etag, &was.Meta); err != nil {
		return nil, nil, err
	}
	v := tx.ConfigurationVersion(was.UID, was.Latest)
	before := ConfigurationAt{was, v}
	c, template := *was, req.Template
	c.Labels, c.ExternalNames, c.DialectFields = req.Labels, req.ExternalNames, req.DialectFields
	if err := autoscaling.ValidateMeta("configuration_id", &c.Meta); err != nil {
		return nil, nil, err
	}
	if err := checkConfigurationNames(tx, &c); err != nil {
		return nil, nil, err
	}
	c.DialectFields, c.Default = nil, cmp.Or(req.Default, was.Default)
	message := note.Version(c.Latest)
	changed := autoscaling.DigestTemplate(&template) != autoscaling.DigestTemplate(&v.Template) // a repair does not change v.Digest
	if changed {
		if err := o.checkTemplate(tx.Reader, c.Namespace, &template); err != nil {
			return nil, nil, err
		}
		if err := checkSecrets(tx, c.Namespace, &template, v); err != nil {
			return nil, nil, err
		}
	}
	if changed || !maps.Equal(req.DialectFields, v.DialectFields) {
		if c.Latest >= MaxVersions {
			return nil, nil, autoscaling.Errorf(autoscaling.LimitExceeded,
				"limit reached: configuration %s has %d versions; create another one", c.ID, MaxVersions)
		}
		c.Latest++
		next := newVersion(tx, c.UID, c.Latest, template)
		if !changed { // its instances are to be the same as those of v
			next.Digest, next.HeedsCheck = v.Digest, v.HeedsCheck
			next.PinsImage = v.PinsImage
		}
		v, next.DialectFields = next, req.DialectFields
		message = note.Version(c.Latest, was.Latest)
	} else if maps.Equal(c.Labels, was.Labels) && maps.Equal(c.ExternalNames, was.ExternalNames) && c.Default == was.Default {
		return was, v, nil
	}
	if err := checkDefault(tx, &c, was); err != nil {
		return nil, nil, err
	}
	touchMeta(tx, &c.Meta)
	check := o.Ownership.GuardConfiguration(tx, &c, was, v)
	updated := byCaller(tx, configurationEvent(&c, autoscaling.EventConfigurationUpdated, message))
	putVersions(tx, &c, was, v, o.withFields(updated, before, ConfigurationAt{&c, v}))
	if err := cmp.Or(checkLaunchLimits(tx.Reader, &c), o.checkHookJobsOfUsers(tx.Reader, &c, was)); err != nil {
		return nil, nil, err
	}
	if err := cmp.Or(check(), o.checkHostVersions(tx.Reader, &c), o.checkNamedVersions(tx.Reader, &c)); err != nil {
		return nil, nil, err
	}
	return &c, v, nil
}

// checkDefault checks a change of the default version. An earlier version may name secrets or an image that have been deleted since.
func checkDefault(tx *fsm.Tx, c, was *autoscaling.Configuration) error {
	switch {
	case c.Default < 1 || c.Default > c.Latest:
		return autoscaling.FieldErrorf("default_version", "configuration %s has versions 1 to %d, not %d", c.ID, c.Latest, c.Default)
	case c.Default == was.Default || c.Default == c.Latest:
		return nil
	}
	template := &tx.ConfigurationVersion(c.UID, c.Default).Template
	if err := checkPushedImage(tx.Reader, c.Namespace, template); err != nil {
		return err
	}
	return checkSecrets(tx, c.Namespace, template, tx.ConfigurationVersion(c.UID, was.Default))
}

// DeleteConfigurationRequest asks to delete a configuration with its versions.
type DeleteConfigurationRequest struct {
	Name ConfigurationName
	Etag string
	// Deferred also deletes a configuration that instances, refreshes or DELETING groups use.
	Deferred bool
}

// DeleteConfiguration deletes a configuration with its versions. It is refused with
// IN_USE while a group names the configuration, or has instances of it.
func (o Operations) DeleteConfiguration(tx *fsm.Tx, req DeleteConfigurationRequest) error {
	c, err := FindConfiguration(tx.Reader, req.Name)
	if err != nil {
		return err
	}
	resource := autoscaling.ConfigurationResource(c.Namespace, c.ID)
	if err := checkEtag(resource, req.Etag, &c.Meta); err != nil {
		return err
	}
	if err := checkUnused(tx, c, req.Deferred); err != nil {
		err.Resource = resource
		return err
	}
	if req.Deferred && versions.NeedsVersions(tx.Reader, c) {
		releaseID(tx, c)
		hidden := *c
		hidden.Deleted = true
		tx.PutConfiguration(&hidden) // upkeep.SweepConfigurations deletes it
	} else {
		releaseID(tx, c)
		tx.DeleteConfiguration(c.UID)
	}
	tx.Emit(configurationEvent(c, autoscaling.EventConfigurationDeleted, ""))
	return nil
}

// releaseID takes the configuration from the DELETING groups that name it. They launch nothing, and must not name the
// next configuration with its id.
func releaseID(tx *fsm.Tx, c *autoscaling.Configuration) {
	for _, user := range slices.Collect(tx.GroupsUsing(c.UID)) {
		tx.ChangeGroup(user.UID, func(g *autoscaling.Group) bool {
			g.Configuration = autoscaling.ConfigurationRef{}
			touchMeta(tx, &g.Meta)
			return true
		})
	}
}

// checkUnused returns an error if a group launches from the configuration, or has
// instances that were launched from it. Only the former prevents a deferred deletion.
func checkUnused(tx *fsm.Tx, c *autoscaling.Configuration, deferred bool) *autoscaling.Error {
	for g := range tx.GroupsUsing(c.UID) {
		if !deferred || g.State != autoscaling.GroupDeleting {
			return autoscaling.Errorf(autoscaling.InUse, "group %s launches from configuration %s", g.ID, c.ID)
		}
	}
	if deferred {
		return nil
	}
	for g := range tx.LiveGroups() {
		if versions.RefreshNeeds(g, c.UID) {
			return autoscaling.Errorf(autoscaling.InUse, "refresh %d of group %s needs configuration %s", g.Refresh.ID, g.ID, c.ID)
		}
		if versions.HasInstancesOf(tx.Reader, g, c.UID) {
			return autoscaling.Errorf(autoscaling.InUse, "group %s has instances of configuration %s", g.ID, c.ID)
		}
	}
	return nil
}
