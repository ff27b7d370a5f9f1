// Package dialects has what the APIs of other clouds share: reading requests, access keys, names, members without a
// native field, and calls of v1. The packages aws, ess and huawei have the operations.
//
// A dialect translates. It has no state and reaches the service only over rpc.Server.Channel, so forwarding, permission,
// quotas and audit are the pipeline's.
//
// Requests and responses are structs whose fields are named like the cloud's members; see Style for their tags.
package dialects
