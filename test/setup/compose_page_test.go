package setup_test

import (
	"os"
	"regexp"
	"strings"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	composePage = "guide/compose.md"
	notes       = "notes.example.com"
	// notesSettings are those of the image of testdata/compose/notes. Its tag replaces TAG.
	notesSettings = `{"Entrypoint": ["/app/start.sh"], "WorkingDir": "/app", "ExposedPorts": {"8000/tcp": {}},
		"Cmd": ["gunicorn", "--bind", ":8000", "--access-logfile", "-", "notes.wsgi"],
		"Env": ["PATH=/usr/bin", "DJANGO_SETTINGS_MODULE=notes.settings", "VERSION=TAG"]}`
	// notesDockerfile builds the same image.
	notesDockerfile = `FROM python:3
COPY app /app
WORKDIR /app
ARG VERSION
ENV DJANGO_SETTINGS_MODULE=notes.settings VERSION=$VERSION
EXPOSE 8000
ENTRYPOINT ["/app/start.sh"]
CMD ["gunicorn", "--bind", ":8000", "--access-logfile", "-", "notes.wsgi"]
`
	// shortenDeploys edits the page's compose.yaml, whose deploys would watch each service for a minute. It fills
	// the empty line after x-app.
	shortenDeploys = `sed -i '0,/^$/s//  x-as: {group: {rollout: {checkpointDelay: 1s, bakeTime: 1s}}}/' notes/*.yaml`
)

// followComposePage runs the commands of docs/guide/compose.md that need hosts, and leaves no container.
func (s *site) followComposePage() {
	s.needCompose()
	s.startUnderCompose(s.buildNotes())
	s.on(s.You, shortenDeploys)
	_, withHosts, _ := strings.Cut(s.page("docs/"+composePage), "\n## Check the file\n")
	output := s.runCommands(inNotes.Replace(withHosts))
	if strings.Contains(output, "warning: ") {
		s.Error("the page's project gets a warning")
	}
	deploy := buildLines.ReplaceAllString(between(output[strings.LastIndex(output, "\nbuilding "):], "\n", "project notes is ready"), "")
	if lines := strings.Count(deploy, "\n") + 3; lines > 25 { // the first line and the last two
		s.Errorf("the deploy prints %d lines:\n%s", lines, deploy)
	}
	for _, node := range s.nodes {
		// With private ports, the namespace's empty network stays for three minutes after a launch.
		s.await(node, "docker ps -a | grep -e notes -e as-relay-", "^$")
	}
}

// buildLines matches what the build and the push of images print.
var buildLines = regexp.MustCompile(`(?m)^(building .*|  \| .*|.* (layer \d+ of \d+|copy the layers|of as\.internal/.*))\n`)

// inNotes lets the commands of the page run in the project's directory.
var inNotes = strings.NewReplacer("you$ ", "you$ cd notes; ")

func (s *site) needCompose() {
	s.Helper()
	for program, debian := range stackPrograms {
		contracttest.NeedProgram(s.T, program, debian)
	}
	tier.NeedNamed(s.T, "docker-compose")
	if _, err := s.You.Run(s.Context(), "docker compose version"); err != nil {
		contracttest.NeedProgram(s.T, "docker compose", "docker-compose")
	}
}

// notesFile returns the block of that language in which the page shows a file of its project.
func (s *site) notesFile(language string) string {
	project := between(s.page("docs/"+composePage), "\n## The project\n", "\n## ")
	return between(project, "```"+language+"\n", "```")
}

// buildNotes pushes only the base image of the page's project, and returns its Compose file.
func (s *site) buildNotes() string {
	s.must(s.PushOfficial(s.Context(), "python:3"))
	return s.notesFile("yaml")
}

// pullNotes pushes the images of the page's project to the registry, and returns a Compose file that pulls them.
func (s *site) pullNotes() string {
	for _, tag := range []string{"1", "2"} {
		settings := strings.Replace(notesSettings, "TAG", tag, 1)
		s.must(s.PushApplication(s.Context(), "notes:"+tag, "python", "testdata/compose/notes", settings))
	}
	before, after, isFound := strings.Cut(s.notesFile("yaml"), "build: {context: ., args: [VERSION]}")
	if !isFound {
		s.Fatal("the page's project has another build")
	}
	return before + "image: registry.example.com/notes:${VERSION}" + after
}

// prepareNotes pushes the project's official images, and writes its files to the machines.
func (s *site) prepareNotes(composeFile string, machines ...*rig.Machine) {
	s.must(s.Resolve(s.Context(), notes, s.nodes...))
	s.must(s.PushOfficial(s.Context(), "postgres:15", "redis:7"))
	for _, m := range machines {
		s.must(os.CopyFS(m.Path("/root/notes"), os.DirFS("testdata/compose/notes")))
		s.must(os.WriteFile(m.Path("/root/notes/Dockerfile"), []byte(notesDockerfile), 0o644))
		s.must(os.WriteFile(m.Path("/root/notes/compose.yaml"), []byte(composeFile), 0o644))
		s.must(os.WriteFile(m.Path("/root/notes/.env"), []byte(s.notesFile("sh")), 0o600))
	}
}

// startUnderCompose writes the page's project to your computer and the first host. There it starts the project with
// Docker Compose, and saves a note.
func (s *site) startUnderCompose(composeFile string) {
	host := s.nodes[0]
	s.prepareNotes(composeFile, s.You, host)
	s.on(host, "cd notes; docker compose up --detach")
	s.await(host, "curl -fsS localhost:8000/", "notes: 0$")
	s.on(host, "curl -fsS localhost:8000/notes -d 'written under Compose'")
	s.await(host, "curl -fsS localhost:8000/notes", `\(3 words\)$`)
}
