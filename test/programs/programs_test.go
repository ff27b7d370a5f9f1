package programs

import (
	"path/filepath"
	"time"
)

// cpuMillis limits an instance whose requests compute, so that it is saturated while the machine is not.
const cpuMillis = 120

// program is a row of the grid. Its requests are slow enough that tens of them a second overload it.
type program struct {
	name      string
	needs     map[string]string // executables, and their Debian packages
	command   string            // for a shell, in which $APP is testdata
	env       map[string]string
	container bool // it runs behind a published port, and not as a process
	heavy     bool // its start or its load takes much of a core, so it gets no twin
	instances int
	// maxInstances is the size to which its group may grow; 0: it does not.
	maxInstances int

	workers int           // how many queries an instance makes at a time; 0: any number
	query   time.Duration // how long the database usually takes
	cpu     time.Duration // how long a request computes
	pooled  bool          // the workers are a pool of connections, so the group follows the advice of doctor
	proxied bool          // a proxy in the instance hides its queue
}

var programs = []program{gunicorn, gunicornThreads, puma, uvicorn, node, tomcat, tomcatPool, php}

var (
	gunicorn = program{
		name: "gunicorn", needs: map[string]string{"gunicorn": "gunicorn"},
		command:   `gunicorn --pythonpath "$APP" --bind $AS_ADDRESS:$PORT wsgi:app`,
		instances: 2, workers: 1, query: 200 * time.Millisecond,
	}
	gunicornThreads = program{
		name: "gunicorn-threads", needs: gunicorn.needs,
		command:   gunicorn.command + " --threads 4",
		instances: 2, workers: 4, query: 400 * time.Millisecond,
	}
	puma = program{
		name: "puma", needs: map[string]string{"puma": "puma"},
		command: `puma --bind tcp://$AS_ADDRESS:$PORT "$APP/config.ru"`, container: true,
		instances: 2, workers: 5, query: 400 * time.Millisecond,
	}
	uvicorn = program{
		name: "uvicorn", needs: map[string]string{"uvicorn": "uvicorn"},
		command:   `uvicorn --app-dir "$APP" --host $AS_ADDRESS --port $PORT asgi:app`,
		instances: 2, cpu: 30 * time.Millisecond,
	}
	node = program{
		name: "node", needs: map[string]string{"node": "nodejs"},
		command:   `node "$APP/server.js"`,
		instances: 2, cpu: 30 * time.Millisecond,
	}
	// Tomcat has 200 threads. One instance and a long query keep the load that fills them low.
	tomcat = program{
		name: "tomcat", needs: map[string]string{"/usr/share/tomcat10/bin/catalina.sh": "tomcat10"},
		command: `"$APP/tomcat/start.sh"`, heavy: true,
		instances: 1, workers: 200, query: 2 * time.Second,
	}
	tomcatPool = program{
		name: "tomcat-pool", needs: tomcat.needs,
		command: tomcat.command, env: map[string]string{"POOL": "8"}, heavy: true,
		instances: 1, workers: 8, query: 400 * time.Millisecond, pooled: true,
	}
	php = program{
		name: "php", needs: map[string]string{"nginx": "nginx-light", phpFPM(): "php-fpm"},
		command: `"$APP/php/start.sh"`, container: true, proxied: true,
		instances: 2, workers: 5, query: 400 * time.Millisecond,
	}
)

// capacity returns the requests a second that the group can serve while queries take longer by a delay. It leaves out
// the server's own work, so no balancer reaches it.
func (p program) capacity(delay time.Duration) float64 {
	if p.workers == 0 {
		return float64(p.instances) * cpuMillis / 1000 / p.cpu.Seconds()
	}
	return float64(p.instances*p.workers) / (p.query + delay).Seconds()
}

// eventTime returns how long an event lasts. A queue behind a proxy shows only when a health check times out, and the
// program first works off some seconds of requests that nobody waits for.
func (p program) eventTime() time.Duration {
	if p.proxied {
		return 90 * time.Second
	}
	return 45 * time.Second
}

// phpFPM returns the executable of PHP-FPM, which has its version in its name.
func phpFPM() string {
	installed, _ := filepath.Glob("/usr/sbin/php-fpm[0-9]*")
	if len(installed) == 0 {
		return "php-fpm"
	}
	return installed[0]
}
