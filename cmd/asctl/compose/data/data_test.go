package data_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/load"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	group = "namespaces/shop/groups/web"

	worker     = "image: a"
	site       = "image: a, x-as: {hostnames: [shop.example.com:80]}"
	newImage   = "image: b, x-as: {hostnames: [shop.example.com:80]}"
	stopped    = site + ", scale: 0"
	three      = site + ", scale: 3"
	named      = ", volumes: [rows:/data]"
	allowed    = "image: a, scale: 3, x-as: {group: {exclusive: false}}"
	disposable = "image: a, scale: 3, x-as: {disposablePaths: [/data]}"
)

// projectOf returns a project whose only service has the keys.
func projectOf(t *testing.T, keys string) *translate.Project {
	t.Helper()
	text := "name: shop\nvolumes: {rows: , old: {name: v1}}\nservices: {web: {" + keys + "}}"
	files := []load.File{{Name: "compose.yaml", Content: []byte(text)}}
	in, err := load.Load(t.Context(), load.Options{Files: files, Directory: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	p, err := translate.Translate(in, translate.Options{Provider: "containers", Balancer: "edge", Pool: "web"})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// factsOf returns those of a service that was applied with the keys, if there are any. The words of state describe it
// and its volume v1. The next image is plain, declares /data, or is unknown.
func factsOf(t *testing.T, keys, state string) data.Facts {
	t.Helper()
	is := func(word string) bool { return strings.Contains(state, word) }
	f := data.Facts{GroupName: group, Volumes: &pb.ListVolumesResponse{}}
	if keys != "" {
		s := projectOf(t, keys).Services[0]
		s.SetExclusive(s.Group.Exclusive || is("exclusive"))
		f.Group = s.Group
		f.Configuration = s.Configuration
		f.Serves = keys != stopped && !is("starting")
	}
	if is("plain") {
		f.Image = &pb.ImageFacts{}
	}
	if is("declares") {
		f.Image = &pb.ImageFacts{Volumes: []string{"/data"}}
	}
	if is("silent") {
		f.SilentHosts = []string{"h1"}
	}
	v := &pb.Volume{Id: "v1", Host: "h1", Groups: []string{group}}
	v.Mount = &pb.Volume_Mount{Group: group, Path: "/data"}
	if f.Serves && !is("unused") && !is("silent") {
		v.Users = []*pb.Volume_User{{Group: group}}
	}
	if is("replaced") {
		v.Mark = pb.Volume_REPLACED
	}
	if is("below") {
		v.KeptBelow = "shop_rows"
	}
	switch {
	case is("kept"):
		v.KeptPath = "/data"
		f.Volumes.Volumes = []*pb.Volume{v}
	case is("inherited"):
		f.Volumes.Volumes = []*pb.Volume{v}
	case is("ephemeral"):
		f.Volumes.EphemeralVolumes = []*pb.Volume{v}
	}
	return f
}

func TestAServiceKeepsItsDataOrIsRefusedOrWarned(t *testing.T) {
	const outer = ", volumes: ['rows:/']"
	for name, test := range map[string]struct{ was, state, next, want, text string }{
		"new":                     {"", "", site, "exclusive", ""},
		"interrupted":             {site, "exclusive starting", site, "exclusive", ""},
		"seen without data":       {site, "exclusive plain", site, "", ""},
		"new without data":        {"", "plain", site, "", ""},
		"new with data":           {"", "declares", site, "exclusive", "keeps data at /data"},
		"will gain a VOLUME":      {site, "declares", newImage, "exclusive", "keeps data at /data"},
		"will lose its VOLUME":    {site, "exclusive kept plain", newImage, "exclusive warned", "runs without volume v1"},
		"scales from the start":   {"", "declares", three, "warned", "a volume of its own at /data"},
		"seen with data":          {site, "exclusive kept", site, "exclusive", ""},
		"on a silent host":        {site, "exclusive silent", site, "exclusive", ""},
		"a new image has no gap":  {site, "", newImage, "", ""},
		"it has gained a VOLUME":  {site, "ephemeral", newImage, "exclusive", ""},
		"it has lost its VOLUME":  {site, "exclusive kept unused", site, "exclusive", ""},
		"gets a host name":        {worker, "kept", site, "exclusive", ""},
		"and a new image":         {worker, "", newImage, "exclusive", ""},
		"stops":                   {site, "exclusive kept", stopped, "exclusive", ""},
		"stops after a gain":      {site, "ephemeral", stopped, "exclusive", ""},
		"stops without data":      {worker, "", stopped, "", ""},
		"stays stopped":           {stopped, "exclusive kept", stopped, "exclusive", ""},
		"starts again":            {stopped, "kept", site, "exclusive", ""},
		"starts for a first time": {stopped, "", site, "exclusive", ""},

		"scales":               {worker, "kept", three, "refused", "volume v1 at /data"},
		"scales by x-as":       {worker, "kept", worker + ", x-as: {group: {maxSize: 2}}", "refused", "v1"},
		"scales from 0":        {stopped, "exclusive kept", three, "refused", "v1"},
		"scales after delete":  {"", "kept", three, "refused", "v1"},
		"scales after a gain":  {site, "ephemeral", three, "refused", "v1"},
		"scales while silent":  {worker, "inherited silent", three, "refused", "v1"},
		"scales off a host":    {worker, "silent", three, "warned", "host h1"},
		"scales past a copy":   {"", "kept replaced", three, "", ""},
		"scales without data":  {worker, "", three, "", ""},
		"scales and shares":    {worker, "kept", allowed + ", volumes: [old:/data]", "", ""},
		"scales and carries":   {worker + outer, "kept below", three + outer, "", ""},
		"scales and leaves it": {worker, "kept", allowed, "warned", "runs without volume v1"},
		"scales and disposes":  {worker, "kept", disposable, "warned", "gives up volume v1"},
		"scales already":       {three, "ephemeral", three, "warned", "such as v1"},
		"ends disposing":       {disposable, "ephemeral declares", three, "warned", "a volume of its own"},
		"and says so":          {allowed, "ephemeral", allowed, "", ""},
		"ends scaling":         {three, "ephemeral", site, "exclusive warned", "such as v1"},

		"drops a volume":       {site + named, "", site, "exclusive warned", "shop_rows"},
		"and has inherited it": {site, "exclusive inherited", site, "exclusive", ""},
		"and has left it":      {site, "exclusive inherited unused plain", site, "", ""},
		"and will keep it":     {site + named, "declares", site, "exclusive warned", "keeps the volume"},
		"and will leave it":    {site + named, "plain", site, "exclusive briefly warned", "shop_rows"},
		"and scales":           {site + named, "", three, "warned", "shop_rows"},
		"after delete":         {"", "inherited", three, "warned", "v1"},
		"names another":        {worker, "kept", worker + named, "exclusive warned", "place of volume v1"},
		"and may fail":         {worker, "kept", worker + named, "exclusive warned", "fails unless host h1"},
	} {
		p := projectOf(t, test.next)
		d := data.Decide(p, p.Services[0], factsOf(t, test.was, test.state))
		if summary(d) != test.want || !strings.Contains(fmt.Sprint(d), test.text) {
			t.Errorf("%s: %+v, want %q with %q", name, d, test.want, test.text)
		}
	}
}

func summary(d data.Decision) string {
	var words []string
	for n, holds := range []bool{d.Exclusive, d.UntilReady, len(d.Warnings) > 0, len(d.Refusals) > 0} {
		if holds {
			words = append(words, []string{"exclusive", "briefly", "warned", "refused"}[n])
		}
	}
	return strings.Join(words, " ")
}

func TestANewServiceLearnsOfTheVolumesOfRemovedOnes(t *testing.T) {
	p := projectOf(t, worker+named)
	volumes := []*pb.Volume{
		{Id: "shop_rows", Groups: []string{"removed"}},
		{Id: "inside", Groups: []string{"removed"}, KeptPath: "/data/pg", KeptBelow: "shop_rows"},
		{Id: "own", Groups: []string{group}, KeptPath: "/cache", Mount: &pb.Volume_Mount{Group: group, Path: "/cache"}},
		{Id: "used", Groups: []string{"staying"}},
		{Id: "lost", Groups: []string{"removed"}, KeptPath: "/files"},
	}
	got := data.Unclaimed(p, volumes, []string{group}, []string{"staying"})
	if len(got) != 1 || !strings.Contains(got[0], "mount lost:/files") {
		t.Error(got)
	}
	if got := data.Unclaimed(p, volumes, nil, nil); got != nil {
		t.Errorf("without a new service: %v", got)
	}
}
