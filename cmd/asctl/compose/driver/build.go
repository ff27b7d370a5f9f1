package driver

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/image"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkBeforeBuild returns the refusals of the plan, which assumes the images that run. The final plan has its other
// messages.
func (p *project) checkBeforeBuild(ctx context.Context) error {
	if err := p.nameSecrets(ctx); err != nil {
		return err
	}
	if err := p.readAndPlan(ctx, true); err != nil || len(p.plan.Refusals) == 0 {
		return err
	}
	return changeset.ShowMessages(p.App, p.plan.Messages)
}

// buildPatience is how long a build that hangs can delay the next one.
const buildPatience = 10 * time.Minute

func (p *project) lockBuilds(ctx context.Context) (unlock func()) {
	timeout := cmp.Or(p.Flags.Timeout, buildPatience)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	name := cmp.Or(p.model.WrittenName, p.model.Name)
	return p.Docker().LockBuilds(ctx, name, func() {
		p.Note("waiting up to %s for another build of project %s on this computer, to use its cache", timeout, name)
	})
}

// buildAndPush builds the project's images, and translates the project again with their names.
func (p *project) buildAndPush(ctx context.Context) error {
	defer p.lockBuilds(ctx)() // until after Untag, which would delete an image whose other name the next build has taken
	sets := apply.EqualBuilds(p.model, &p.cluster)
	tags := map[string]string{}
	for _, set := range sets {
		// Compose's own names may be shared with a build of another checkout.
		tags[set[0].Name] = "asctl-build:" + strings.ToLower(rand.Text())
	}
	defer p.Docker().Untag(ctx, slices.Collect(maps.Values(tags))...)
	err := p.build(ctx, tags)
	if err != nil {
		return err
	}
	references := map[string]string{}
	for _, set := range sets {
		if err := p.pushBuilt(ctx, tags[set[0].Name], set, references); err != nil {
			return err
		}
	}
	p.flags.Options.Built = map[string]string{}
	for _, s := range p.model.Services {
		p.flags.Options.Built[s.ID] = references[s.Builder]
	}
	p.cluster.HasBuilt = true
	p.model, err = p.files.Translate(ctx, p.App, &p.flags)
	if err != nil {
		return err
	}
	if err := p.readNamespace(ctx); err != nil { // a build may take long
		return err
	}
	p.addEarlierValues()
	return p.readSurroundings(ctx)
}

// serviceLabel is where Compose writes the name of the service into its image.
const serviceLabel = "com.docker.compose.service"

// pushBuilt pushes the image of the first service for all of them, and adds their references by id. Each gets its own
// label, so that its image does not depend on which other services share the build. A service keeps an image with the same content.
func (p *project) pushBuilt(ctx context.Context, tag string, services []*translate.Service, references map[string]string) error {
	archive, err := p.Docker().Save(ctx, tag)
	if err != nil {
		return err
	}
	defer archive.Close()
	built, err := archive.Image("")
	if err != nil {
		return fmt.Errorf("the image of service %s: %w", services[0].Name, err)
	}
	for _, s := range services {
		own := built.Relabeled(serviceLabel, services[0].Name, s.Name)
		running, isPushed := autoscaling.ParseImageName(p.cluster.Configurations[s.ID].GetImage())
		wouldDeploy := isPushed && !own.HasHash(running.Hash)
		if wouldDeploy && p.Docker().HasSameContent(ctx, tag, running.Hash, serviceLabel) {
			references[s.ID], err = p.pushAgain(ctx, s, running.Hash)
		} else {
			references[s.ID], err = p.pushFor(ctx, s, own)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// pushAgain pushes the image that a service runs, since the nodes may have lost it.
func (p *project) pushAgain(ctx context.Context, s *translate.Service, id string) (reference string, _ error) {
	archive, err := p.Docker().Save(ctx, id)
	if err != nil {
		return "", err
	}
	defer archive.Close()
	running, err := archive.Image("")
	if err != nil {
		return "", fmt.Errorf("the image of service %s: %w", s.Name, err)
	}
	return p.pushFor(ctx, s, running)
}

func (p *project) pushFor(ctx context.Context, s *translate.Service, own *image.Image) (reference string, _ error) {
	pushed, err := p.pushShown(ctx, s, own)
	isRefused := err != nil && ctx.Err() == nil && !client.IsResumable(err)
	p.hasPushed = p.hasPushed || !isRefused
	return pushed.GetReference(), err
}

// pushShown is push with its progress on the board, if there is one.
func (p *project) pushShown(ctx context.Context, s *translate.Service, own *image.Image) (*pb.Image, error) {
	name := translate.ImageRepository(s.ID)
	if p.board == nil {
		return p.Push(ctx, p.namespace, name, own)
	}
	conn, err := p.Connect()
	if err != nil {
		return nil, err
	}
	push := image.Push{Namespace: p.namespace, Repository: name}
	push.Progress = func(sent image.Progress) {
		p.board.set(s.Name, "sending its image, "+resource.ByteSize(sent.Bytes)+" so far")
	}
	push.Retrying = func(err error) { p.Note("%s: %s; trying again", name, status.Convert(err).Message()) }
	pushed, _, err := push.Run(ctx, conn, own)
	if err != nil {
		return nil, fmt.Errorf("push %s: %w", name, err)
	}
	p.board.set(s.Name, "built and sent")
	return pushed, nil
}

// build runs the user's docker compose build on the project's files, and one more with the tags and the platform. That
// one is on standard input, since a confined Docker has a temporary directory of its own.
func (p *project) build(ctx context.Context, tags map[string]string) error {
	docker := p.Docker()
	args, piped := p.composeArguments(&docker)
	input, err := joinDocuments(append(piped, apply.BuildOverride(p.model, &p.cluster, tags)))
	if err != nil {
		return err
	}
	needsDefault := slices.ContainsFunc(p.model.Builds(), func(s *translate.Service) bool { return p.cluster.PlatformFor(s) == "" })
	if !needsDefault { // Compose refuses a platform that differs from the default
		docker.Environment = append(docker.Environment, "DOCKER_DEFAULT_PLATFORM=")
	}
	names := slices.Sorted(maps.Keys(tags))
	log, end := p.watchBuild(names)
	quoted := &quotingWriter{to: log}
	err = docker.Run(ctx, input, quoted, slices.Concat(args, []string{"-f", "-", "build", "--"}, names)...)
	quoted.flush()
	end(err)
	if err != nil {
		return fmt.Errorf("docker compose build: %w", err)
	}
	return nil
}

// composeArguments returns those with which Compose reads the project as asctl has. What asctl has read from a pipe
// is passed as variables of docker's environment, or returned for its input. So are the files after it, to keep the order.
func (p *project) composeArguments(docker *image.Docker) (args []string, piped [][]byte) {
	loaded := p.files.input.Project
	args = []string{"compose", "--project-name", loaded.Name, "--project-directory", loaded.WorkingDir}
	isRegular := func(name string) bool {
		info, err := os.Stat(p.Path(name))
		return name != "-" && err == nil && info.Mode().IsRegular()
	}
	for _, f := range p.files.Files {
		if len(piped) == 0 && isRegular(f.Name) {
			args = append(args, "-f", f.Name)
		} else {
			piped = append(piped, f.Content)
		}
	}
	for _, name := range p.flags.EnvFiles {
		if !isRegular(name) {
			name = os.DevNull
			docker.Environment = loaded.Environment.Values()
		}
		args = append(args, "--env-file", name)
	}
	for _, profile := range p.flags.Profiles {
		args = append(args, "--profile", profile)
	}
	return args, piped
}

// joinDocuments returns the files as one stream of YAML documents, which Compose merges as it does files.
func joinDocuments(files [][]byte) (io.Reader, error) {
	var stream bytes.Buffer
	encoder := yaml.NewEncoder(&stream)
	for _, content := range files {
		decoder := yaml.NewDecoder(bytes.NewReader(content))
		for { // ends with the file
			var document yaml.Node
			err := decoder.Decode(&document)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return nil, err
			}
			spellNulls(&document)
			if err := encoder.Encode(&document); err != nil {
				return nil, err
			}
		}
	}
	return &stream, encoder.Close()
}

// spellNulls keeps the encoder from turning {NAME: }, which takes the value of a variable, into an empty string.
func spellNulls(node *yaml.Node) {
	if node.Tag == "!!null" {
		node.Value = "null"
	}
	for _, child := range node.Content {
		spellNulls(child)
	}
}

// quotingWriter passes on whole lines as quoted output, in which maskedWriter hides any part of a secret.
type quotingWriter struct {
	to      io.Writer
	pending []byte
}

func (w *quotingWriter) Write(b []byte) (int, error) {
	w.pending = append(w.pending, b...)
	for {
		line, rest, isWhole := bytes.Cut(w.pending, []byte("\n"))
		if !isWhole {
			return len(b), nil
		}
		text := strings.TrimRight(string(line), "\r")
		shown := text[strings.LastIndexByte(text, '\r')+1:] // what a terminal would be left with
		fmt.Fprintln(w.to, quotedLine+output.Escape(shown))
		w.pending = rest
	}
}

func (w *quotingWriter) flush() {
	if len(w.pending) > 0 {
		_, _ = w.Write([]byte("\n"))
	}
}
