// Package access decides what callers may do: which role has which permission, and whether a caller's grants cover the
// resource of a call. It is pure, and does not know how callers prove their identity.
package access

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var (
	viewer = []pb.Permission{
		pb.Permission_STATUS, pb.Permission_LIST, pb.Permission_VIEW, pb.Permission_VIEW_ACTIVITY,
		pb.Permission_VIEW_INSTANCE,
	}
	operator = append(slices.Clip(viewer), pb.Permission_EXECUTE, pb.Permission_REPORT_INSTANCE, pb.Permission_OPERATE)
	editor   = append(slices.Clip(operator), pb.Permission_EDIT)
)

// permissions has what each role may do within its scope.
var permissions = map[autoscaling.Role][]pb.Permission{
	autoscaling.RoleViewer:        viewer,
	autoscaling.RoleOperator:      operator,
	autoscaling.RoleEditor:        editor,
	autoscaling.RoleAdmin:         append(slices.Clip(editor), pb.Permission_WRITE_METRICS, pb.Permission_ADMINISTER),
	autoscaling.RoleExecutor:      {pb.Permission_EXECUTE, pb.Permission_VIEW_ACTIVITY},
	autoscaling.RoleMetricsWriter: {pb.Permission_WRITE_METRICS},
}

// instance has what instances may do, each for itself.
var instance = []pb.Permission{pb.Permission_VIEW_INSTANCE, pb.Permission_REPORT_INSTANCE, pb.Permission_WRITE_METRICS}

// RolesWith returns the roles that have a permission.
func RolesWith(p pb.Permission) []autoscaling.Role {
	var roles []autoscaling.Role
	for _, r := range autoscaling.Roles {
		if slices.Contains(permissions[r], p) {
			roles = append(roles, r)
		}
	}
	if slices.Contains(instance, p) {
		roles = append(roles, autoscaling.RoleInstance)
	}
	return roles
}

// RolePermissions returns the permissions of each role that can be granted, the weakest role first.
func RolePermissions() []*pb.RolePermissions {
	var all []*pb.RolePermissions
	for _, r := range autoscaling.Roles {
		all = append(all, &pb.RolePermissions{Role: string(r), Permissions: slices.Clone(permissions[r])})
	}
	slices.SortStableFunc(all, func(a, b *pb.RolePermissions) int { return len(a.Permissions) - len(b.Permissions) })
	return all
}
