package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/bench/hpamodel"
)

const (
	podsPath           = "/api/v1" + inNamespace + "pods"
	podMetricsAPI      = "metrics.k8s.io"
	externalMetricsAPI = "external.metrics.k8s.io"
	// scrapeInterval is the resolution in the manifests of metrics-server.
	scrapeInterval = 15 * time.Second
)

// createDeployment gives the pods a node, so that no scheduler is needed, and a grace period that outlasts every task.
func (k *controlPlane) createDeployment(ctx context.Context, c *contender) error {
	labels := object{"app": c.id}
	container := object{"name": "main", "image": "none", "resources": object{"requests": object{"cpu": "1"}}}
	return k.create(ctx, "/apis/apps/v1"+inNamespace+"deployments", c.id, object{
		"replicas": c.load.initialSize(), "selector": object{"matchLabels": labels},
		"template": object{
			"metadata": object{"labels": labels},
			"spec":     object{"nodeName": "bench", "terminationGracePeriodSeconds": 3600, "containers": []object{container}},
		},
	})
}

func (k *controlPlane) createHPA(ctx context.Context, c *contender) error {
	spec := object{
		"scaleTargetRef": object{"apiVersion": "apps/v1", "kind": "Deployment", "name": c.id},
		"minReplicas":    min(1, c.load.initialSize()), "maxReplicas": dayMaxSize,
		"metrics": []object{{"type": "Resource", "resource": object{
			"name": "cpu", "target": object{"type": "Utilization", "averageUtilization": c.target},
		}}},
	}
	if c.load.isQueue() {
		spec["metrics"] = []object{{"type": "External", "external": object{
			"metric": object{"name": "backlog", "selector": object{"matchLabels": object{"app": c.id}}},
			"target": object{"type": "AverageValue", "averageValue": "1"},
		}}}
	}
	behavior := object{"scaleDown": object{"stabilizationWindowSeconds": c.window.Seconds()}}
	if c.growsFreely {
		behavior["scaleUp"] = object{"policies": []object{{"type": "Pods", "value": dayMaxSize, "periodSeconds": 1}}}
	}
	if c.window != hpamodel.DefaultWindow {
		spec["behavior"] = behavior
	}
	return k.create(ctx, "/apis/autoscaling/v2"+inNamespace+"horizontalpodautoscalers", c.id, spec)
}

// watchPods stands in for the kubelet. It returns nil if the API server ends the watch; the next one begins with all pods.
func (run *hpaRun) watchPods(ctx context.Context) error {
	stream, err := run.kube.open(ctx, http.MethodGet, podsPath+"?watch=1", nil)
	if err != nil {
		return err
	}
	defer stream.Close()
	for events := json.NewDecoder(stream); ; { // ends with ctx
		var event struct {
			Object struct {
				Metadata struct {
					Name, DeletionTimestamp string
					Labels                  struct{ App string }
				}
			}
		}
		_ = events.Decode(&event)
		pod := event.Object.Metadata
		c := run.find(pod.Labels.App)
		if c == nil {
			return nil // the stream has ended, or has an error in place of a pod
		}
		if added := c.see(pod.Name, pod.DeletionTimestamp != ""); added != nil {
			run.spawn(func(ctx context.Context) error { return run.kube.reportPod(ctx, added) })
		}
	}
}

// reportPod tells the API server when the pod is ready, and when it has exited.
func (k *controlPlane) reportPod(ctx context.Context, m *standIn) error {
	path := podsPath + "/" + m.name
	started := time.Now()
	booted := time.After(time.Until(m.readyTime))
	for { // at most twice
		select {
		case <-ctx.Done():
			return nil
		case <-m.exited:
			return k.call(ctx, http.MethodDelete, path+"?gracePeriodSeconds=0", nil)
		case now := <-booted:
			ready := object{"type": "Ready", "status": "True", "lastTransitionTime": now}
			status := object{"phase": "Running", "startTime": started, "conditions": []object{ready}}
			if err := k.call(ctx, http.MethodPatch, path+"/status", object{"status": status}); err != nil {
				return err
			}
		}
	}
}

// scrape stands in for metrics-server.
func (c *contender) scrape(context.Context) error {
	items := []object{}
	for name, share := range c.readCPU() {
		usage := object{"cpu": fmt.Sprintf("%.0fm", 1000*share), "memory": "1Mi"}
		items = append(items, object{
			"metadata":  object{"name": name, "namespace": "default", "labels": object{"app": c.id}},
			"timestamp": time.Now(), "window": scrapeInterval.String(), "containers": []object{{"name": "main", "usage": usage}},
		})
	}
	c.scraped.Store(&items)
	return nil
}

// metricsHandler serves both metrics APIs of Kubernetes, and the backlog for AS.
func (run *hpaRun) metricsHandler() http.Handler {
	mux := http.NewServeMux()
	serve := func(path string, answer func(*contender) object) {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			selector := r.URL.Query().Get("labelSelector")
			c := run.find(strings.TrimPrefix(selector, "app="))
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(answer(c)) // the caller notices a broken response
		})
	}
	api := func(group, resource, kind string, items func(*contender) any) {
		version := group + "/v1beta1"
		serve("/apis/"+version, func(*contender) object {
			resources := []object{{"name": resource, "namespaced": true, "kind": kind, "verbs": []string{"get", "list"}}}
			return object{"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": version, "resources": resources}
		})
		serve("/apis/"+version+inNamespace+resource, func(c *contender) object {
			c.syncs.beat()
			return object{"kind": kind + "List", "apiVersion": version, "items": items(c)}
		})
	}
	api(podMetricsAPI, "pods", "PodMetrics", func(c *contender) any { return c.scraped.Load() })
	api(externalMetricsAPI, "backlog", "ExternalMetricValue", func(c *contender) any {
		return []object{{"metricName": "backlog", "timestamp": time.Now(), "value": strconv.Itoa(c.backlog())}}
	})
	serve("/backlog", func(c *contender) object { return object{"tasks": c.backlog()} })
	return mux
}
