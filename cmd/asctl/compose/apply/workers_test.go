package apply_test

import "testing"

const queueWorker = `app: {image: a, command: "rq worker -u redis://broker", x-as: {queue: {}, group: {maxSize: 3}}}`

func TestAWorkerDependsOnTheRedisOfItsQueue(t *testing.T) {
	for _, c := range []struct{ others, order, dependsOn string }{
		{"broker: {image: r}", "[broker app]", "broker"},
		{"redis: {image: r, container_name: Broker, depends_on: [web]}, web: {image: w}", "[web redis app]", "redis"},
		{"redis: {image: r}", "[app redis]", ""},
		{"broker: {image: r, depends_on: [web]}, web: {image: w, depends_on: [app]}", "[app web broker]", ""},
	} {
		w := newWorld(t)
		p := w.plan(queueWorker + ", " + c.others)
		var order []string
		for _, turn := range p.Turns {
			order = append(order, turn.ID)
		}
		w.want(order, c.order)
		if got := p.Turn("app").Group.Labels["compose-depends-on"]; got != c.dependsOn {
			t.Errorf("with %s, the worker depends on %q, want %q", c.others, got, c.dependsOn)
		}
	}
}

func TestAWrittenDependencyOnTheRedisOfAQueueStaysAsItIs(t *testing.T) {
	w := newWorld(t)
	p := w.plan(`broker: {image: r}, app: {image: a, command: "rq worker -u redis://broker", x-as: {queue: {}, group: {maxSize: 3}},
  depends_on: {broker: {condition: service_started, required: false}}}`)
	w.want(p.Turn("app").DependsOn, "[{broker service_started false}]")
}
