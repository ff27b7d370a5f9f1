# A web tier behind a load balancer. It tracks its CPU, and a new version of its template is rolled out.

resource "aws_launch_template" "web" {
  name = "web"
  # The name of a configuration of AS, which is copied, or else an image of the provider in dialects.compute.
  image_id      = "ami-web"
  instance_type = "t3.micro"
  user_data     = base64encode("RELEASE=${var.release}\n")

  # Kept and returned, but without effect.
  key_name               = "deploy"
  vpc_security_group_ids = ["sg-0123456789abcdef0"]

  tags = {
    team = "R&D <shop>"
  }
}

resource "aws_autoscaling_group" "web" {
  name               = "web"
  min_size           = 2
  max_size           = 6
  availability_zones = ["us-east-1a", "us-east-1b"]

  # The part after "targetgroup/" names a pool of the provider in dialects.balancer.
  target_group_arns         = ["arn:aws:elasticloadbalancing:us-east-1:000000000000:targetgroup/web/73e2d6bc24d8a067"]
  health_check_type         = "ELB"
  health_check_grace_period = 60
  wait_for_elb_capacity     = 2

  launch_template {
    id      = aws_launch_template.web.id
    version = aws_launch_template.web.latest_version
  }

  instance_refresh {
    strategy = "Rolling"
    preferences {
      min_healthy_percentage = 50
      instance_warmup        = 0
    }
  }

  tag {
    key                 = "tier"
    value               = "web"
    propagate_at_launch = true
  }
}

resource "aws_autoscaling_policy" "cpu" {
  autoscaling_group_name = aws_autoscaling_group.web.name
  name                   = "cpu"
  policy_type            = "TargetTrackingScaling"

  target_tracking_configuration {
    target_value = 60
    predefined_metric_specification {
      predefined_metric_type = "ASGAverageCPUUtilization"
    }
  }
}

resource "aws_autoscaling_policy" "forecast" {
  autoscaling_group_name = aws_autoscaling_group.web.name
  name                   = "forecast"
  policy_type            = "PredictiveScaling"

  predictive_scaling_configuration {
    mode = "ForecastOnly"
    metric_specification {
      target_value = 50
      predefined_metric_pair_specification {
        predefined_metric_type = "ASGCPUUtilization"
      }
    }
  }
}
