kind: Configuration
metadata: { name: host }
spec: { provider: cloud, image: docker, cpuMillis: 2000, memoryMib: 2048 }
---
kind: Group
metadata: { name: hosts }
spec: { minSize: 0, maxSize: 1, configuration: host, hostGroup: { provider: engines, allowPublicAddress: true } }
---
kind: Configuration
metadata: { name: work }
spec: { provider: engines, image: box, memoryMib: 64, command: [/busybox, sleep, "3600"], stopTimeout: 1s }
---
kind: Group
metadata: { name: work }
spec: { minSize: 0, maxSize: 2, configuration: work }
