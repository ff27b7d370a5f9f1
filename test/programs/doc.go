// Package programs takes real servers through ordinary events, behind the built-in balancer of three real nodes. Only
// what visitors get decides whether a test passes. The tests need root, and have a network of their own.
//
// The grid has a row for each entry of programs, and a column for each entry of events. A run of soak has a third of
// its cells, and so of the deploys under load and of the habits that a concurrency limit could harm.
//
// Each server has its default settings and a small application from testdata:
//
//   - /up responds immediately.
//   - /events streams the results of ten queries, where a habit needs that.
//   - Any other path reads the request's body, computes for CPU_MS if the server has no workers, and makes one query.
//     The response is the instance's id, a space, and the query's result.
//
// A query is a TCP connection to DATABASE_HOST and DATABASE_PORT with one line in each direction. The application sends
// the request's query string and "&bytes=" with the size of the body. The test plays the database, so it decides how
// long a request takes. With STATUS, the applications for gunicorn and Node respond with that status to all but /up.
//
// # Mistakes
//
// Other tests apply needy.py with an ordinary mistake, as a site or as a worker under RQ or Celery. They read the first
// sentence of `asctl explain group`, follow its advice, and wait until the application works.
//
// # Browsers
//
// Other tests have headless Chromium as the visitor, and nginx gives its requests to the three nodes in turn. They take
// two builds of a Vite and of a Django application through deploys, and socket.io through a scale-out and a deploy.
// They need the npm packages of the directory node:
//
//	npm ci --prefix test/programs/node
//
// One test has no nginx in front: Chromium reaches each node by HTTPS, and uses Vite and api.py on one host name.
//
// Two cores cannot run hundreds of browsers. So the crowds that judge canaries are Go clients with a cookie jar. They
// send the headers that Chromium has sent at the start of the test for a page, a script and a call of fetch.
package programs
