# A group with mixed instance types, and metric math in a policy and in alarms.

resource "aws_launch_template" "shop" {
  name      = "shop"
  image_id  = "ami-web"
  user_data = base64encode("RELEASE=${var.release}\n")
}

resource "aws_autoscaling_group" "shop" {
  name                    = "shop"
  min_size                = 2
  max_size                = 6
  default_instance_warmup = 1
  availability_zones      = ["us-east-1a"]
  target_group_arns       = ["arn:aws:elasticloadbalancing:us-east-1:000000000000:targetgroup/web/73e2d6bc24d8a067"]

  mixed_instances_policy {
    instances_distribution {
      on_demand_allocation_strategy = "prioritized"
    }
    launch_template {
      launch_template_specification {
        launch_template_id = aws_launch_template.shop.id
        version            = aws_launch_template.shop.latest_version
      }
      override {
        instance_type     = "t3.medium"
        weighted_capacity = "2"
      }
      override {
        instance_type     = "t3.small"
        weighted_capacity = "1"
      }
    }
  }
  instance_refresh {
    strategy = "Rolling"
    preferences {
      auto_rollback = true
      alarm_specification {
        alarms = ["errors"]
      }
    }
  }
}

resource "aws_autoscaling_policy" "backlog" {
  name                   = "backlog"
  autoscaling_group_name = aws_autoscaling_group.shop.name
  policy_type            = "TargetTrackingScaling"

  target_tracking_configuration {
    target_value     = 100
    disable_scale_in = true

    customized_metric_specification {
      dynamic "metrics" {
        for_each = { jobs = ["Shop", "Jobs"], size = ["AWS/AutoScaling", "GroupInServiceCapacity"] }
        content {
          id          = metrics.key
          return_data = false
          metric_stat {
            stat   = "Average"
            period = 10
            metric {
              namespace   = metrics.value[0]
              metric_name = metrics.value[1]
              dimensions {
                name  = "AutoScalingGroupName"
                value = aws_autoscaling_group.shop.name
              }
            }
          }
        }
      }
      metrics {
        id          = "backlog"
        label       = "Jobs for each unit"
        expression  = "jobs / MAX([size, 1])"
        return_data = true
      }
    }
  }
}

resource "aws_cloudwatch_metric_alarm" "errors" {
  alarm_name          = "errors"
  evaluation_periods  = 1
  comparison_operator = "GreaterThanThreshold"
  threshold           = 50
  depends_on          = [aws_autoscaling_group.shop]

  dynamic "metric_query" {
    for_each = { failed = "HTTPCode_Target_5XX_Count", total = "RequestCount" }
    content {
      id = metric_query.key
      metric {
        namespace   = "AWS/ApplicationELB"
        metric_name = metric_query.value
        dimensions  = { TargetGroup = "targetgroup/web/73e2d6bc24d8a067", LoadBalancer = "app/shop/50dc6c495c0c9188" }
        stat        = "Sum"
        period      = 60
      }
    }
  }
  metric_query {
    id          = "share"
    expression  = "IF(total > 0, 100 * failed / total, 0)"
    return_data = true
  }
}

resource "aws_cloudwatch_metric_alarm" "flood" {
  alarm_name          = "flood"
  evaluation_periods  = 1
  comparison_operator = "GreaterThanThreshold"
  threshold           = 0

  metric_query {
    id = "jobs"
    metric {
      namespace   = "Shop"
      metric_name = "Jobs"
      dimensions  = { AutoScalingGroupName = aws_autoscaling_group.shop.name }
      stat        = "Maximum"
      period      = 10
    }
  }
  metric_query {
    id          = "flood"
    expression  = "jobs > 1000"
    return_data = true
  }
}
