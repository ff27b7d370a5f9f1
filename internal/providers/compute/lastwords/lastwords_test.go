package lastwords

import (
	"strings"
	"testing"
)

// In each output, "> " marks the line that must be quoted.
var outputs = map[string]string{
	"one line":       "> no database\n\n",
	"ordinary lines": "starting\n> the queue is empty\n",
	"an old error":   "ERROR: request 7 failed\n> the licence has expired\n",
	"no error":       "settings:\n>   port: 80\n",
	"a hole":         "\x00\x00> ready\n",
	"gunicorn 20": `Traceback (most recent call last):
  File "/app/shop.py", line 3, in <module>
> redis.exceptions.ConnectionError: Error 111 connecting to 10.0.0.5:6379. Connection refused.
[2026-01-02 03:04:05 +0000] [9] [INFO] Worker exiting (pid: 9)
[2026-01-02 03:04:05 +0000] [1] [WARNING] Worker with pid 8 was terminated due to signal 15
[2026-01-02 03:04:05 +0000] [1] [INFO] Shutting down: Master
[2026-01-02 03:04:05 +0000] [1] [INFO] Reason: Worker failed to boot.`,
	"gunicorn 23": `> KeyError: 'DATABASE_URL'
[2026-01-02 03:04:05 +0000] [7] [INFO] Worker exiting (pid: 7)
[2026-01-02 03:04:05 +0000] [1] [ERROR] Worker (pid:7) exited with code 3
Traceback (most recent call last):
  File "arbiter.py", line 530, in reap_workers
gunicorn.errors.HaltServer: <HaltServer 'Worker failed to boot.' 3>

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "arbiter.py", line 530, in reap_workers
gunicorn.errors.HaltServer: <HaltServer 'Worker failed to boot.' 3>`,
	"uvicorn": `> ConnectionRefusedError: [Errno 111] Connection refused

ERROR:    Application startup failed. Exiting.`,
	"psycopg2": "> OperationalError: connection to server failed: Connection refused\n\tIs the server running?\n",
	"node": `> Error: connect ECONNREFUSED 10.0.0.5:5432
    at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1611:16)
Emitted 'error' event on Socket instance at:
    at process.processTicksAndRejections (node:internal/process/task_queues:82:21) {
  errno: -111,
}

Node.js v20.20.2
npm error Lifecycle script start failed`,
	"node without memory": `> FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory
----- Native stack trace -----

 1: 0xb76db1 node::OOMErrorHandler(char const*, v8::OOMDetails const&) [node]
12: 0x195e476  [node]`,
	"puma": "> config.ru:1:in `fetch': key not found: \"SECRET\" (KeyError)\n\tfrom config.ru:1:in `<main>'\n",
	"java": "Exception in thread \"main\"\n\tat Main.main(Main.java:5)\n" +
		"> Caused by: java.net.ConnectException: Connection refused\n\tat Net.connect(Net.java:579)\n\t... 12 more\n",
	"go": "> panic: no database\n\ngoroutine 1 [running]:\nmain.(*shop).open(0xc000012345, {0x1, 0x2})\n" +
		"\t/app/main.go:5 +0x25\nmain.main()\n\t/app/main.go:9 +0x13\n",
	"php":        "> PHP Fatal error:  Uncaught PDOException\nStack trace:\n#0 {main}\n  thrown in /app/a.php on line 3\n",
	"a terminal": "> KeyError: 'A'\r\n\r\nERROR:    Application startup failed. Exiting.\r\n",
}

func TestTheLineWithTheCauseIsQuoted(t *testing.T) {
	for name, output := range outputs {
		before, after, _ := strings.Cut(output, "> ")
		want, _, _ := strings.Cut(after, "\n")
		want = strings.TrimSuffix(want, "\r")
		if got := Of(before + after); got != want {
			t.Errorf("%s: %q is quoted, want %q", name, got, want)
		}
	}
}

func TestTheLineIsBounded(t *testing.T) {
	if got := Of(strings.Repeat("x", 1000)); len(got) != longest {
		t.Errorf("the line has %d bytes", len(got))
	}
	if got := Of(" \n\x00"); got != "" {
		t.Errorf("%q is quoted from no output", got)
	}
}
