# Workers that grow with a backlog which the application reports, and get time to finish their job.

resource "aws_launch_configuration" "workers" {
  name_prefix   = "workers-"
  image_id      = "ami-0a1b2c3d"
  instance_type = "c5.large"
  user_data     = "RELEASE=${var.release}\n"

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_autoscaling_group" "workers" {
  name                 = "Shop Workers"
  launch_configuration = aws_launch_configuration.workers.name
  min_size             = 1
  max_size             = 10
  vpc_zone_identifier  = ["subnet-0a1b", "subnet-0c2d"] # zones of these names, or what dialects.aliases makes of them
  termination_policies = ["OldestLaunchConfiguration", "OldestInstance"]
  enabled_metrics      = ["GroupInServiceInstances"]
}

resource "aws_autoscaling_lifecycle_hook" "finish_job" {
  autoscaling_group_name = aws_autoscaling_group.workers.name
  name                   = "finish-job"
  lifecycle_transition   = "autoscaling:EC2_INSTANCE_TERMINATING"
  heartbeat_timeout      = 600
  default_result         = "CONTINUE"
  notification_metadata  = jsonencode({ queue = "orders" })
}

resource "aws_autoscaling_policy" "grow" {
  autoscaling_group_name = aws_autoscaling_group.workers.name
  name                   = "grow"
  policy_type            = "StepScaling"
  adjustment_type        = "ChangeInCapacity"

  step_adjustment {
    metric_interval_lower_bound = 0
    metric_interval_upper_bound = 400
    scaling_adjustment          = 1
  }
  step_adjustment {
    metric_interval_lower_bound = 400
    scaling_adjustment          = 3
  }
}

resource "aws_autoscaling_policy" "shrink" {
  autoscaling_group_name = aws_autoscaling_group.workers.name
  name                   = "shrink"
  adjustment_type        = "ChangeInCapacity"
  scaling_adjustment     = -1
  cooldown               = 120
}

# aws cloudwatch put-metric-data --namespace Shop --metric-name Backlog --value 120 \
#   --dimensions 'AutoScalingGroupName=Shop Workers'
resource "aws_cloudwatch_metric_alarm" "backlog" {
  alarm_name          = "backlog > 100"
  namespace           = "Shop"
  metric_name         = "Backlog"
  dimensions          = { AutoScalingGroupName = aws_autoscaling_group.workers.name }
  statistic           = "Maximum"
  period              = 60
  evaluation_periods  = 2
  comparison_operator = "GreaterThanThreshold"
  threshold           = 100
  alarm_actions       = [aws_autoscaling_policy.grow.arn]

  tags = {
    team = "R&D <shop>"
  }
}

resource "aws_cloudwatch_metric_alarm" "idle" {
  alarm_name          = "workers are idle"
  namespace           = "AWS/EC2"
  metric_name         = "CPUUtilization"
  dimensions          = { AutoScalingGroupName = aws_autoscaling_group.workers.name }
  statistic           = "Average"
  period              = 300
  evaluation_periods  = 3
  comparison_operator = "LessThanThreshold"
  threshold           = 10
  alarm_actions       = [aws_autoscaling_policy.shrink.arn]
}

resource "aws_autoscaling_schedule" "sale" {
  autoscaling_group_name = aws_autoscaling_group.workers.name
  scheduled_action_name  = "sale"
  recurrence             = "0 8 11 11 *"
  time_zone              = "Europe/Berlin"
  min_size               = -1 # unchanged
  max_size               = -1
  desired_capacity       = 8
}
