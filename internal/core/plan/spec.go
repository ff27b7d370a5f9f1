package plan

import (
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// tokenVariable stands for the instance's token in its user data.
const tokenVariable = "${AS_TOKEN}"

// Spec returns the specification for the provider to make the instance's machine. The caller adds Secrets.
func Spec(r fsm.Reader, i *autoscaling.Instance) (providers.MachineSpec, error) {
	g := r.Group(i.Group)
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	if g == nil || v == nil {
		return providers.MachineSpec{}, fmt.Errorf("version %d of the configuration of %s does not exist", i.Version, i.ID)
	}
	s := launchSpec(g, v, i)
	s.Warm = i.Warm
	s.Instance = string(i.ID)
	s.Namespace = g.Namespace
	s.Group = "namespaces/" + g.Namespace + "/groups/" + g.ID
	s.Zone, s.Host, s.InstanceType = i.Zone, i.Host, i.InstanceType
	s.StopTimeout = i.StopTimeout
	s.Exclusive = g.Exclusive
	s.Pooled = len(g.Balancers) > 0
	s.Names = nameSpec(r, g, i)
	if len(i.Addresses) > 0 {
		s.Address = i.Addresses[0]
	}
	for _, z := range g.Zones {
		if z.Name == i.Zone {
			s.Network = z.Network
		}
	}
	if i.ID.IsJob() {
		specifyJob(&s, i)
	} else {
		s.SingleUse = g.SingleUse
		s.Hostname = storage.Hostname(r, g, v)
	}
	if k := r.InstanceKey(i.TokenKey); k != nil {
		s.Token = k.Token(i.ID)
		s.UserData = strings.ReplaceAll(s.UserData, tokenVariable, s.Token)
	}
	if len(g.PropagatedLabels) > 0 {
		labels := maps.Clone(s.Labels)
		if labels == nil {
			labels = map[string]string{}
		}
		for _, key := range g.PropagatedLabels {
			if value, ok := g.Labels[key]; ok {
				labels[key] = value
			}
		}
		s.Labels = labels
	}
	return s, nil
}

// AdoptSpec returns the specification for the provider to take over the instance's
// machine.
func AdoptSpec(r fsm.Reader, i *autoscaling.Instance) providers.AdoptSpec {
	s := providers.AdoptSpec{Instance: string(i.ID), Host: i.Host, MachineID: i.MachineID, StopTimeout: i.StopTimeout}
	s.Entrusted = i.Entrusted
	if g := r.Group(i.Group); g != nil {
		s.Group = autoscaling.GroupResource(g.Namespace, g.ID)
	}
	if i.MachineCreateTime != 0 {
		s.CreateTime = i.MachineCreateTime.Std()
	}
	return s
}

// VersionSpec returns the specification of a version without an instance, as providers get it in Prepare.
func VersionSpec(v *autoscaling.ConfigurationVersion) providers.MachineSpec {
	s := TemplateSpec(&v.Template)
	if v.HeedsCheck { // no host has a record of an older version, and a new pull could change the image that it runs
		s.Version = string(v.Configuration) + "@" + strconv.Itoa(int(v.Version))
	}
	return s
}

// TemplateSpec returns the specification of a template without an instance, as providers
// get it in ValidateSpec.
func TemplateSpec(t *autoscaling.Template) providers.MachineSpec {
	s := providers.MachineSpec{
		Image: t.Image, Command: t.Command, Args: t.Args, Env: t.Env, Secrets: emptySecrets(t), Files: t.Files,
		CPUMillis: t.CPUMillis, MemoryMiB: t.MemoryMiB, BandwidthMbps: t.BandwidthMbps,
		Ports: t.Ports, UserData: t.UserData, Labels: t.Labels, StopTimeout: t.StopTimeout, Config: t.ProviderConfig,
	}
	if t.ImagePullSecret != "" {
		s.PullSecret = &providers.Secret{}
	}
	if len(t.InstanceTypes) > 0 {
		s.InstanceType = t.InstanceTypes[0].Type
	}
	for _, d := range t.Disks {
		s.Disks = append(s.Disks, providers.Disk{SizeGiB: d.SizeGiB, Type: d.Type})
	}
	return s
}
