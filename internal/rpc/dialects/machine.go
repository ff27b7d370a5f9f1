package dialects

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The notes by which a configuration remembers its image id and instance type.
const (
	noteImageID = "image_id"
	noteImage   = "image" // the native image that the id stood for
	noteType    = "instance_type"
)

// SetImage gives a configuration what a cloud's image id stands for: the content of the configuration with that id, if
// there is one, and otherwise that image of the compute provider. The size, user data, disks and bandwidth that the
// configuration has already win over those of the copy.
func (c *Call) SetImage(ctx context.Context, to *pb.Configuration, id string) error {
	if to.GetProvider() != "" && c.Image(to) == id {
		return nil
	}
	from := &pb.Configuration{Provider: c.Compute, Image: id}
	if autoscaling.ValidID(id) {
		switch base, err := Get[*pb.Configuration](ctx, c, FullName[*pb.Configuration](c.Namespace(), id)); {
		case err == nil:
			from = base
		case !Is(err, autoscaling.NotFound):
			return err
		}
	}
	if from.GetProvider() == "" {
		return Refuse("the image", "%.100q names no configuration, and the servers have no dialects.compute", id)
	}
	to.Provider, to.Image, to.Command, to.Args, to.Ports = from.Provider, from.Image, from.Command, from.Args, from.Ports
	to.Env, to.SecretEnv, to.HostSelector, to.Files = from.Env, from.SecretEnv, from.HostSelector, from.Files
	to.StopTimeout, to.ProviderConfig, to.ImagePullSecret = from.StopTimeout, from.ProviderConfig, from.ImagePullSecret
	if to.CpuMillis == 0 && to.MemoryMib == 0 && len(to.InstanceTypes) == 0 {
		to.CpuMillis, to.MemoryMib, to.InstanceTypes = from.CpuMillis, from.MemoryMib, from.InstanceTypes
	}
	if to.UserData == "" {
		to.UserData = from.UserData
	}
	if to.BandwidthMbps == 0 {
		to.BandwidthMbps = from.BandwidthMbps
	}
	if len(to.Disks) == 0 {
		to.Disks = from.Disks
	}
	c.SetNote(to, noteImageID, id)
	c.SetNote(to, noteImage, to.Image)
	return nil
}

// Image returns the image id that was sent, or the native image if that has changed since.
func (c *Call) Image(of *pb.Configuration) string {
	if id := c.Note(of, noteImageID); id != "" && c.Note(of, noteImage) == of.GetImage() {
		return id
	}
	return of.GetImage()
}

// SetInstanceType gives a configuration the size of a type, or leaves a type that is not in the table to the provider.
func (c *Call) SetInstanceType(to *pb.Configuration, name string) {
	size, known := c.Size(name)
	to.CpuMillis, to.MemoryMib, to.InstanceTypes = 0, 0, nil
	if _, isFallback := c.fallbacks[name]; known && !isFallback {
		to.CpuMillis, to.MemoryMib = int32(size.CPUMillis), int32(size.MemoryMiB)
	} else if name != "" {
		to.InstanceTypes = []*pb.InstanceType{{Type: name}}
	}
	c.SetNote(to, noteType, name)
}

// SetInstanceTypes gives a configuration that has its provider the types to try in order. A provider that rejects types
// gets the size of the first that counts as one instance, and the member is listed as without effect.
func (c *Call) SetInstanceTypes(to *pb.Configuration, member string, types []*pb.InstanceType) error {
	if c.RejectsTypes == nil || !c.RejectsTypes(to.GetProvider()) {
		c.SetInstanceType(to, "")
		if c.IgnoresTypes != nil && c.IgnoresTypes(to.GetProvider()) {
			c.SetInstanceType(to, types[0].GetType())
		}
		to.InstanceTypes = types
		return nil
	}
	i := slices.IndexFunc(types, func(t *pb.InstanceType) bool {
		_, known := c.Size(t.GetType())
		return known && t.GetWeight() <= 1
	})
	if i < 0 {
		return Refuse(member, "needs a type of dialects.instance-types or of the built-in table with the weight 1: "+
			"the provider %s has sizes, but no instance types", to.GetProvider())
	}
	c.SetInstanceType(to, types[i].GetType())
	c.FitInstanceType(to)
	c.Keep(to, member, strings.Join(Map(slices.Concat(types[:i], types[i+1:]), (*pb.InstanceType).GetType), ","))
	return nil
}

// FitInstanceType replaces a fallback type with its size if the configuration's provider rejects types.
func (c *Call) FitInstanceType(to *pb.Configuration) {
	size, isFallback := c.fallbacks[c.InstanceType(to)]
	if isFallback && c.RejectsTypes != nil && c.RejectsTypes(to.GetProvider()) {
		to.CpuMillis, to.MemoryMib, to.InstanceTypes = int32(size.CPUMillis), int32(size.MemoryMiB), nil
	}
}

// InstanceType returns the type that was sent, or a name for the native size if that differs; "" if there is no size.
func (c *Call) InstanceType(of *pb.Configuration) string {
	size, sent := InstanceType{int64(of.GetCpuMillis()), int64(of.GetMemoryMib())}, c.Note(of, noteType)
	switch meant, known := c.Size(sent); {
	case len(of.GetInstanceTypes()) > 0:
		return of.GetInstanceTypes()[0].GetType()
	case known && meant == size:
		return sent
	case size == InstanceType{}:
		return ""
	}
	return fmt.Sprintf(customType, size.CPUMillis, size.MemoryMiB)
}

// DecodeUserData returns the text of user data in Base64.
func DecodeUserData(member, encoded string) (string, error) {
	data, err := base64.StdEncoding.DecodeString(encoded)
	switch {
	case err != nil:
		return "", Refuse(member, "must be in Base64")
	case !utf8.Valid(data) || strings.Contains(string(data), "\x00"):
		return "", Refuse(member, "must be text; compressed and binary data are not supported")
	}
	return string(data), nil
}

// EncodeUserData is the reverse of DecodeUserData.
func EncodeUserData(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
