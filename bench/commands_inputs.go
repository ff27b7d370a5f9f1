package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/resticttest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// repeated joins the texts for 0 to count-1.
func repeated(count int, text func(n int) string) string {
	var all strings.Builder
	for n := range count {
		all.WriteString(text(n))
	}
	return all.String()
}

func document(kind, metadata, spec string) string {
	return fmt.Sprintf("---\nkind: %s\nmetadata: {%s}\nspec: {%s}\n", kind, metadata, spec)
}

// appWith describes the configuration app, and the group web with that many instances.
func appWith(instances int) string {
	return document("Configuration", "name: app", "provider: sim, cpuMillis: 100") +
		document("Group", "name: web", fmt.Sprintf("configuration: app, minSize: %d, maxSize: %[1]d", instances))
}

func (s *singleNode) someRule(id, group string) string {
	specs := []string{
		"simple: {adjustment: %d}",
		"step: {steps: [{lowerBound: 0, adjustment: %d}]}",
		"targetTracking: {metric: {name: usage}, target: %d}",
	}
	return document("Rule", "name: "+id+", group: "+group, fmt.Sprintf(specs[s.random.IntN(len(specs))], 1+s.random.IntN(90)))
}

// writeGroups describes groups with an instance and a rule each. One in ten has a configuration of its own.
func writeGroups(_ context.Context, s *singleNode) error {
	text := document("Configuration", "name: app", "provider: sim") + repeated(s.size, func(n int) string {
		id, own := fmt.Sprintf("g%04x-%d", s.random.IntN(1<<16), n), ""
		configuration := "app"
		if n%10 == 0 {
			configuration = id
			own = document("Configuration", "name: "+id, "provider: sim")
		}
		spec := fmt.Sprintf("configuration: %s, minSize: 1, maxSize: %d, defaultCooldown: 1m", configuration, 1+s.random.IntN(20))
		return own + document("Group", "name: "+id, spec) + s.someRule("load", id)
	})
	return cmp.Or(s.write("input.yaml", text), s.write("changed.yaml", strings.ReplaceAll(text, "Cooldown: 1m", "Cooldown: 2m")))
}

func writeInstances(_ context.Context, s *singleNode) error {
	return s.write("input.yaml", appWith(s.size))
}

func writeHostLoad(_ context.Context, s *singleNode) error {
	return s.write("input.yaml", appWith(10*s.size))
}

func writeRules(_ context.Context, s *singleNode) error {
	return s.write("input.yaml", appWith(2)+repeated(s.size, func(n int) string { return s.someRule(fmt.Sprint("r", n), "web") }))
}

// writeServices describes a project without containers, whose starts would hide the rest. Each service needs an earlier one.
func writeServices(_ context.Context, s *singleNode) error {
	return s.write("compose.yaml", "name: shop\nservices:\n"+repeated(s.size, func(n int) string {
		text := fmt.Sprintf("  s%d:\n    image: %s\n    scale: 0\n    environment: {SHARD: '%d'}\n", n, appImage, s.random.Int32())
		if n > 0 {
			text += fmt.Sprintf("    depends_on: [s%d]\n", s.random.IntN(min(n, 3)))
		}
		if n >= autoscaling.MaxNamespaceNames {
			text += "    x-as: {group: {serviceNames: []}}\n"
		}
		return text
	}))
}

func writeVolumes(_ context.Context, s *singleNode) error {
	return s.write("input.yaml", repeated(s.size, func(n int) string {
		volume := fmt.Sprintf("data-%04x-%d", s.random.IntN(1<<16), n)
		return document("Configuration", fmt.Sprint("name: db", n), "provider: sim, providerConfig: {volumes: ['"+volume+":/data']}") +
			document("Group", fmt.Sprint("name: db", n), fmt.Sprintf("configuration: db%d, exclusive: true, minSize: 1, maxSize: 1", n))
	}))
}

// applyApp creates what appWith describes.
func (s *singleNode) applyApp(ctx context.Context, instances int) error {
	if err := s.write("input.yaml", appWith(instances)); err != nil {
		return err
	}
	_, _, err := s.asctl(ctx, "apply", "-f", "input.yaml", "--wait")
	return err
}

func fillVersions(ctx context.Context, s *singleNode) error {
	err := s.applyApp(ctx, 2)
	for n := 0; n < s.size && err == nil; n++ {
		version := &pb.Configuration{Name: parent + "/configurations/app", Env: map[string]string{"RELEASE": fmt.Sprint(s.random.Uint64())}}
		_, err = pb.NewConfigurationServiceClient(s.conn).UpdateConfiguration(ctx,
			&pb.UpdateConfigurationRequest{Configuration: version, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"env"}}})
	}
	return err
}

// fillSecrets sets secrets, and describes a configuration for each.
func fillSecrets(ctx context.Context, s *singleNode) error {
	for n := range s.size {
		request := &pb.SetSecretRequest{Name: fmt.Sprint(parent, "/secrets/s", n), Value: fmt.Append(nil, s.random.Uint64())}
		if _, err := pb.NewSecretServiceClient(s.conn).SetSecret(ctx, request); err != nil {
			return err
		}
	}
	text := repeated(s.size, func(n int) string {
		return document("Configuration", fmt.Sprint("name: c", n), fmt.Sprintf("provider: sim, secretEnv: {KEY: s%d}", n))
	})
	return cmp.Or(s.write("input.yaml", text), s.write("value", "another value"))
}

// fillHistory gives the group web one activity for each unit of the size.
func fillHistory(ctx context.Context, s *singleNode) error {
	groups := pb.NewGroupServiceClient(s.conn)
	err := s.applyApp(ctx, 2)
	if err == nil {
		_, _, err = s.asctl(ctx, "group", "update", "web", "--max", "9")
	}
	for n := 0; n < s.size && err == nil; n++ {
		size := int32(2 + 3*(n%2) + s.random.IntN(3))
		_, err = groups.SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{Name: parent + "/groups/web", DesiredCapacity: &size})
	}
	return err
}

// repositorySettings starts a bucket with backups of one volume.
func repositorySettings(ctx context.Context, s *singleNode) (string, error) {
	bucket, err := resticttest.New(resticttest.Options{Address: nodesAddress(1) + ":0"})
	if err != nil {
		return "", err
	}
	s.closers = append(s.closers, bucket.Close)
	engine, err := engineSettings(ctx, s)
	err = cmp.Or(err, dockertest.ImportRestic(ctx, s.engine.Client, resticttest.Image), fillBucket(ctx, s, bucket),
		s.write("password", backupPassword), s.write("credentials", strings.Join(resticttest.Credentials(), "\n")))
	const format = "backup-repository: %s\nbackup-password: {file: %s}\nbackup-credentials: {file: %s}\n"
	return engine + fmt.Sprintf(format, bucket.Location(), filepath.Join(s.dir, "password"), filepath.Join(s.dir, "credentials")), err
}

// fillBucket doubles the snapshots until there are enough, since each run of restic takes a second.
func fillBucket(ctx context.Context, s *singleNode, bucket *resticttest.Server) error {
	restic := func(args ...string) error {
		_, err := bucket.Restic(ctx, backupPassword, append([]string{"--repo", bucket.Path("")}, args...)...)
		return err
	}
	const tags = "cluster=earlier,namespace=default,volume=data,group=db,method=files,good"
	err := cmp.Or(restic("init"), restic("backup", "--tag", tags, "--stdin-from-command", "echo", "rows"))
	for have := 1; have < s.size && err == nil; have *= 2 {
		at := time.Now().Add(-time.Duration(s.random.Int64N(int64(1000 * time.Hour))))
		args := []string{"rewrite", "--new-time", at.Format(time.DateTime)}
		var files []os.DirEntry
		files, err = os.ReadDir(bucket.Path("snapshots"))
		for _, f := range files[:min(len(files), s.size-have)] {
			args = append(args, f.Name())
		}
		err = cmp.Or(err, restic(args...))
	}
	return err
}
