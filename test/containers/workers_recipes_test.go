package containers_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// recipe has what a section of the guide leaves to its reader. Each task prints "begun", and "ended" a minute later.
type recipe struct {
	heading, image string
	// store is the service with the queue.
	store string
	// program is the name of the section's second block of code.
	program string
	files   map[string]string
	// enqueue is a shell command in a container of the workers.
	enqueue string
}

var recipes = map[string]recipe{
	"bullmq": {
		heading: "BullMQ", image: "node", store: "redis: {image: redis, command: [redis-server, --protected-mode, 'no']}",
		program: "worker.mjs",
		files: map[string]string{
			"handle.mjs": `export async function handle() {
				console.log("begun"); await new Promise((end) => setTimeout(end, 60000)); console.log("ended") }`,
			"add.mjs": `import { Queue } from "bullmq";
				const queue = new Queue("mail", { connection: { url: process.env.REDIS_URL } });
				for (const delay of [3000, 3600000]) await queue.add("task", {}, { delay });
				process.exit()`,
		},
		enqueue: "node add.mjs",
	},
	"rabbitmq": {
		heading: "RabbitMQ", image: "workers",
		store: "rabbitmq: {image: broker, expose: [5672, 15672], environment: {RABBITMQ_DEFAULT_USER: shop, " +
			"RABBITMQ_DEFAULT_PASS: $PASSWORD, RABBITMQ_ENABLED_PLUGINS_FILE: /plugins}, volumes: [./app/plugins:/plugins]}",
		files: map[string]string{
			"plugins": "[rabbitmq_management].\n",
			"shop.py": "import time, celery\napp = celery.Celery(task_acks_late=True)\n" +
				"@app.task\ndef work(): print('begun'); time.sleep(60); print('ended')\n",
		},
		enqueue: "until celery call shop.work --queue mail; do sleep 5; done",
	},
	"table": {
		heading: "A table in PostgreSQL", image: "postgres", program: "worker.sh",
		store: "db: {image: postgres, environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: $PASSWORD}, " +
			"volumes: [./app/tasks.sql:/docker-entrypoint-initdb.d/tasks.sql]}",
		files: map[string]string{
			"handle.sh": "echo begun; sleep 60; echo ended",
			"tasks.sql": "create table tasks (id serial, state text default 'waiting', run_at timestamptz default now())",
		},
		enqueue: `psql $DATABASE_URL -c "insert into tasks default values"`,
	},
}

// importNode imports Node.js, with the modules in the directory $1, into the engine $0.
const importNode = `
	mkdir bin
	cp /bin/busybox bin/sh
	cp "$(command -v node)" bin
	cp -L --parents $(ldd bin/node | grep -o '/[^ ]* (' | tr -d '(') .
	tar -c . -C "$1" node_modules | docker --host "$0" import - node`

// TestTheRecipesForQueuesWork runs the guide's own text: a worker takes a task, and finishes it after its removal.
func TestTheRecipesForQueuesWork(t *testing.T) {
	tier.Soak(t, "projects")
	if !*fullWorkers {
		t.Skip("needs -workers.full")
	}
	contracttest.NeedProgram(t, "rabbitmq-server", "rabbitmq-server")
	w := startWorkerHosts(t, "postgres")
	w.asctl("host", "cordon", "engines/h2")
	modules, err := filepath.Abs("../programs/node")
	w.must(err)
	for _, script := range []string{importRabbit, importNode} {
		load := exec.Command("sh", "-ec", script, w.hosts["h1"].Endpoint(), modules)
		load.Dir = w.TempDir()
		w.run(load)
	}
	var projects []*workerProject
	for name := range recipes {
		projects = append(projects, &workerProject{composeProject: composeProject{dir: t.TempDir()}, queueLibrary: queueLibrary{name: name}})
	}
	sideBySide(w, projects, "recipe", func(p *workerProject) {
		r := recipes[p.name]
		p.writeRecipe(r)
		p.want(0, "is ready", "apply", "--wait")
		p.want(0, "", "diff")
		p.asctl("job", "run", "jobs", "-n", p.name, "--wait", "--", "sh", "-c", r.enqueue)
		p.awaitOutput("begun", "instance", "logs", "jobs", "-n", p.name)
		p.awaitOutput("BUSY", "instance", "list", "jobs", "--check-busy", "-n", p.name, "-o", "json")
		p.awaitOutput("IN_SERVICE", "instance", "list", "jobs", "-n", p.name)
		worker := strings.Fields(p.asctl("instance", "list", "jobs", "-n", p.name, "--jq", ".instances[].name"))
		if len(worker) != 1 {
			p.Fatalf("one task has the workers %v", worker)
		}
		p.asctl("instance", "remove", worker[0], "--yes", "--wait")
		p.awaitOutput("ended", "instance", "logs", worker[0])
		p.awaitOutput("IDLE", "instance", "list", "jobs", "--check-busy", "-n", p.name, "-o", "json")
	})
}

func (p *workerProject) writeRecipe(r recipe) {
	page, err := os.ReadFile("../../docs/guide/workers.md")
	p.must(err)
	_, section, _ := strings.Cut(string(page), "### "+r.heading+"\n")
	blocks := regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(section, 2)
	service := strings.NewReplacer(
		"build: .", "image: "+r.image+"\n  working_dir: /app\n  volumes: [./app:/app:ro]",
		"x-as:", "x-as:\n    disposablePaths: [/var/lib/postgresql/data]", // psql comes with the server's image
	).Replace(blocks[0][1])
	p.writeFile("compose.yaml", "name: "+p.name+"\nservices:"+strings.ReplaceAll("\n"+service+r.store, "\n", "\n  "))
	p.writeFile(".env", "PASSWORD="+queuePassword)
	p.must(os.Mkdir(filepath.Join(p.dir, "app"), 0o700))
	for name, text := range r.files {
		p.writeFile("app/"+name, text)
		p.must(os.Chmod(filepath.Join(p.dir, "app", name), 0o444)) // for the user postgres
	}
	if r.program != "" {
		p.writeFile("app/"+r.program, blocks[1][1])
	}
}
