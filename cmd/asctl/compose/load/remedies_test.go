package load

import (
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

func TestAVariableInACommandIsMaskedWhateverItsName(t *testing.T) {
	for name, value := range map[string]string{
		"BROKER_URL": "amqp://shop:" + canary + "@queue", "SALT": canary, "PASS2": "zebra", "DB_PW1": "zebra",
	} {
		p, err := convert(t, files{"compose.yaml": web("command: serve $" + name + " $WORKERS")}, name+"="+value, "WORKERS=41")
		if text := printed(t, p, err); strings.Contains(text, "zebra") || !strings.Contains(text, `"41"`) {
			t.Errorf("%s: want only the number of workers:\n%s", name, text)
		}
	}
}

func TestABoundFileWithTheNameOfACredentialIsASecret(t *testing.T) {
	for name, mount := range map[string]string{
		"a": "./a:/run/secrets/db", "users": "./users:/etc/nginx/.htpasswd", "db_password.txt": "./db_password.txt:/a",
		"conf/master.key": "./conf:/app/config", "b": "./b:/root/.pgpass", "credentials.json": "./credentials.json:/c",
	} {
		p, err := convert(t, files{"compose.yaml": web("volumes: ['" + mount + ":ro']"), name: canary})
		if text := printed(t, p, err); err != nil || strings.Contains(text, canary) {
			t.Errorf("%s:\n%s", mount, text)
		}
	}
}

func TestMessagesNameARemedyThatWorks(t *testing.T) {
	bind := func(mount string) string { return web("volumes: ['" + mount + "']") }
	for _, c := range []struct {
		project       files
		want, wantNot string
	}{
		{files{"compose.yaml": bind("./a.conf:/etc/a.conf")}, "a.conf does not exist: put the file there", "--volume"},
		{files{"compose.yaml": bind("/srv/a.conf:/etc/a.conf")}, "bind it by a relative path", "--volume"},
		{files{"compose.yaml": bind("./rows:/app/rows"), "rows": "\x00"}, "mount a named volume at its directory", "--volume"},
		{files{"compose.yaml": bind("./conf.d:/etc/conf.d")}, "--volume web:/etc/conf.d=conf-d", "the file there"},
		{files{"compose.yaml": bind("./.n8n:/home/.n8n")}, "--volume web:/home/.n8n=n8n", "the file there"},
		{files{"compose.yaml": bind("./html:/html"), "html/a.ico": "\x00"}, "COPY it into the image", "the file"},
		{files{"compose.yaml": bind("/dev/shm:/dev/shm")}, "set shm_size", "--volume"},
		{files{"compose.yaml": bind("./data:/data"), "data/rows.json": "{}"}, "--volume SERVICE:PATH=NAME", "refuse"},
		{files{"compose.yaml": "services: {web: {image: 'shop:${TAG}'}}"}, "(not set: TAG)", "warning"},
		{files{"compose.yaml": bind("${ROOT}/db:/data")}, "(not set: ROOT)", "warning"},
		{files{"compose.yaml": web("profiles: [b, a]")}, "--profile with one of a, b", "warning"},
		{
			files{"compose.yaml": web("secrets: [db]") + "secrets: {db: {file: db.txt}}"},
			"secret db: db.txt does not exist: name a text file of at most 64 KiB", "256",
		},
	} {
		text := messages(convert(t, c.project))
		if !strings.Contains(text, c.want) || strings.Contains(text, c.wantNot) {
			t.Errorf("got %q, want %q without %q", text, c.want, c.wantNot)
		}
	}
}

func TestOrdinaryFilesConvert(t *testing.T) {
	for want, project := range map[string]files{
		"/etc/localtime is not mounted": {"compose.yaml": web("volumes: ['/etc/localtime:/etc/localtime:ro']")},
		"/etc/timezone is not mounted":  {"compose.yaml": web("volumes: ['/etc/timezone:/etc/timezone:ro']")},
		"add -f compose.override.yml":   {"compose.yaml": web(""), "compose.override.yml": web("")},
		"COMPOSE_FILE names prod.yaml":  {"compose.yaml": web(""), ".env": "COMPOSE_FILE=compose.yaml:prod.yaml"},
		"":                              {"compose.yaml": web("network_mode: bridge")},
	} {
		p, err := convert(t, project)
		if text := messages(p, err); err != nil || !strings.Contains(text, want) {
			t.Errorf("got %q, want the warning %q", text, want)
		}
	}
}

func TestAVolumeReplacesAnythingButAFile(t *testing.T) {
	for source, want := range map[string]string{
		"./load.go":   "load.go is a file, and --volume would mount a directory",
		"./load.go/a": "-v load_rows:/to", // cannot be examined, like a directory below one of root's
		"./missing":   "-v load_rows:/to",
	} {
		content := web("volumes: ['" + source + ":/rows']")
		in, err := Load(t.Context(), Options{Files: []File{{"compose.yaml", []byte(content)}}})
		if err != nil {
			t.Fatal(err)
		}
		text := messages(translate.Translate(in, translate.Options{Provider: "a", Volumes: []string{"web:/rows=rows"}}))
		if !strings.Contains(text, want) {
			t.Errorf("%s: got %q, want %q", source, text, want)
		}
	}
}
