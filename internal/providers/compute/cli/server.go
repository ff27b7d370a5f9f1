package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// Each cloud's program prints a server in its own JSON. The jq expression "server" in the user's file of commands turns that
// into the struct server, and this file checks the result and converts it to a cloud.Server. Output that does not fit is an
// error, since a server that is missing from a listing would seem to be gone. It is skipped only if it is somebody else's.

// deleted is the state of a server that the cloud still shows for a while after its deletion.
const deleted cloud.State = "deleted"

// states are the states of servers, by their names in a file of commands. An "off" server may never have run, while a "stopped"
// one has. An "unknown" one reboots, shuts down or may still run, so it counts as running, with InDoubt set.
var states = map[string]cloud.State{
	"building": cloud.Building, "failed": cloud.Failed, "off": cloud.Off, "starting": cloud.Starting,
	"running": cloud.Running, "unknown": cloud.Running,
	"stopped": cloud.Stopped, "deleting": cloud.Deleting, "deleted": deleted,
}

// server is what the expression "server" yields.
type server struct {
	ID        any               `json:"id"`
	Name      string            `json:"name"`
	State     string            `json:"state"`
	Labels    map[string]string `json:"labels"`
	Addresses []string          `json:"addresses"`
	Created   string            `json:"created"`
	Type      string            `json:"type"`
	Zone      string            `json:"zone"`
	Message   string            `json:"message"`
}

// concern reports whether a server matters to the caller of a listing, given the JSON values of its name and its cluster label.
type concern func(name, cluster any) bool

// mayApplyTo is true of a server whose labels cannot be read.
func (concerns concern) mayApplyTo(value any) bool {
	fields, _ := value.(map[string]any)
	labels, hasLabels := fields["labels"].(map[string]any)
	return !hasLabels || concerns(fields["name"], labels[cloud.ClusterLabel])
}

// readServers runs a command that lists, and returns the servers that exist. One that cannot be read fails the list if it
// may concern the caller.
func (c call) readServers(ctx context.Context, name string, v variables, concerns concern) (servers []cloud.Server, err error) {
	items, err := c.readList(ctx, name, v)
	if err != nil {
		return nil, err
	}
	for _, item := range items {
		value, err := c.file.server.one(ctx, item, nil)
		if err != nil {
			return nil, c.malformed(name, err)
		}
		s, err := c.convert(value)
		if err != nil && concerns.mayApplyTo(value) {
			return nil, c.malformed(name, err)
		}
		if err == nil && s.State != deleted {
			servers = append(servers, s)
		}
	}
	return servers, nil
}

// convert returns the server that a value of the expression "server" describes.
func (c call) convert(value any) (cloud.Server, error) {
	var raw server
	if err := reshape(value, &raw); err != nil {
		return cloud.Server{}, fmt.Errorf("server: %w", err)
	}
	id, err := c.file.idOf(raw.ID)
	if err != nil {
		return cloud.Server{}, fmt.Errorf("server: %w", err)
	}
	s := cloud.Server{ID: id, Name: raw.Name, State: states[raw.State], Labels: raw.Labels, Type: raw.Type, Zone: raw.Zone}
	message := c.env.mask.Apply(raw.Message)
	if s.State == deleted {
		s.Message = message
		return s, nil
	}
	if err := raw.complete(&s); err != nil {
		return cloud.Server{}, fmt.Errorf("server %s: %w", id, err)
	}
	if s.State == cloud.Stopped {
		s.Message = cmp.Or(message, "it is powered off")
	}
	if s.State == cloud.Failed && message != "" {
		s.Err = providers.Errorf(c.file.classOf(0, raw.Message, providers.Failed), "%s", message)
	}
	s.InDoubt = raw.State == "unknown"
	s.PoweredOff = s.State == cloud.Off || s.State == cloud.Stopped && message == ""
	if s.Labels[cloud.ClusterLabel] == "" { // Relabel has stopped halfway, so the server is no instance's
		delete(s.Labels, cloud.InstanceLabel)
	}
	return s, nil
}

// complete adds what a server that exists must have.
func (raw server) complete(s *cloud.Server) (err error) {
	if s.State == "" {
		return fmt.Errorf("state %q must be one of %s", raw.State, strings.Join(slices.Sorted(maps.Keys(states)), ", "))
	}
	if s.Labels == nil {
		return errors.New("labels must be an object, which is {} if there are none")
	}
	if s.CreateTime, err = time.Parse(time.RFC3339, raw.Created); err != nil {
		return fmt.Errorf("created %q must be a time such as 2030-01-31T12:00:00Z", raw.Created)
	}
	for _, address := range raw.Addresses {
		if address == "" {
			continue
		}
		if _, err := netip.ParseAddr(address); err != nil {
			return fmt.Errorf("addresses: %q is not an IP address", address)
		}
		s.Addresses = append(s.Addresses, address)
	}
	return nil
}

// isID reports whether the text can be the id of a server.
func (f *file) isID(text string) bool { return plainValue.MatchString(text) && f.id.MatchString(text) }

// idOf returns the server id in a value of the output. An id that does not match the file's pattern is an error, so that a
// pattern that is too narrow is noticed, and never hides a server.
func (f *file) idOf(value any) (string, error) {
	id, _ := word(value)
	if !f.isID(id) {
		return "", fmt.Errorf("the id %s must match %s and %s", gojq.Preview(value), f.id, plainValue)
	}
	return id, nil
}

// reshape sets a struct from an object that has no other keys.
func reshape(value, into any) error {
	if _, isObject := value.(map[string]any); !isObject {
		return fmt.Errorf("must be an object, not %s", gojq.TypeOf(value))
	}
	encoded, err := gojq.Marshal(value)
	if err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(encoded))
	decoder.UseNumber()
	decoder.DisallowUnknownFields()
	err = decoder.Decode(into)
	if shape, ok := errors.AsType[*json.UnmarshalTypeError](err); ok { // its text names Go types
		return fmt.Errorf("%s cannot have a JSON %s", shape.Field, shape.Value)
	}
	return err
}
