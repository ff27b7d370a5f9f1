# Workers of RQ: one for every 10 tasks in a Redis queue, up to 5, and none after five minutes without a task.
#
# The provider "containers" is Docker, on a cluster or with `asserver --dev --docker`. Put your image in, and run:
#
#   asctl secret set redis-url
#   asctl apply -f examples/redis-workers.yaml
kind: Configuration
metadata: {name: worker}
spec:
  provider: containers
  image: registry.example.com/shop:1
  args: [rq, worker]
  secretEnv: {RQ_REDIS_URL: redis-url}
  stopTimeout: 5m    # in a scale-in, a busy worker has this long to finish its task
---
kind: Group
metadata: {name: worker}
spec: {minSize: 0, maxSize: 5, configuration: worker}
---
kind: MetricSource
metadata: {name: redis}
spec:
  redis: {urlSecret: redis-url}
  external: true    # this Redis runs outside AS
---
kind: Rule
metadata: {name: queue, group: worker}
spec:
  load:
    metric: {source: redis, query: "LLEN rq:queue:default + ZCARD rq:wip:default"}    # waiting and running tasks
    perInstance: 10
