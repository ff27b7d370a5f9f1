# The application. As a program: with_sidekiq.rb NAME:SECONDS:DELAY...
require "sidekiq"

Redis.silence_deprecations = true
Sidekiq.options[:poll_interval_average] = 2

class Work
  include Sidekiq::Worker
  sidekiq_options queue: "mail"
  sidekiq_retry_in { 2 }

  def perform(name, seconds)
    raise "the first attempt fails" if name == "retried" && Sidekiq.redis { |r| r.incr("attempts") } == 1
    Sidekiq.redis { |r| r.rpush("started", name) }
    Sidekiq.redis { |r| r.blpop("end-#{name}", timeout: seconds) } # the test may end it early
    Sidekiq.redis { |r| r.rpush("done", name) }
  end
end

if $PROGRAM_NAME == __FILE__
  ARGV.each do |argument|
    name, seconds, delay = argument.split(":")
    Work.perform_in(delay.to_i, name, seconds.to_i)
  end
end
