# Counts the tasks of Sidekiq as soon as the program has loaded it.
module ASCounts
  # It has the instance's ended and failed tasks, and the millisecond at which a failing worker may take the next.
  PATH = "/dev/shm/as-tasks"
  def self.read
    File.read(PATH).split.map(&:to_i)
  rescue SystemCallError
    [0, 0, 0]
  end
  def self.update # returns false if the block declines
    File.open("#{PATH}.lock", "a") do |lock|
      lock.flock(File::LOCK_EX)
      numbers = yield(*read)
      return false unless numbers
      File.write("#{PATH}.new", "#{numbers.join(" ")}\n")
      File.rename("#{PATH}.new", PATH)
    ensure
      lock.flock(File::LOCK_UN) # a fork may share it
    end
    true
  rescue SystemCallError
    true
  end
  def self.count(failures)
    update { |ended, failed, turn| [ended + 1, failed + failures, turn] }
  end
  def self.may_take_task?
    ended, failed = read
    return true if failed < 5 || ended > failed
    now = Process.clock_gettime(Process::CLOCK_MONOTONIC, :millisecond)
    update { |*totals, turn| [*totals, now + 2000] if now >= turn }
  end
  module Processor
    private
    def fetch(*)
      return super if ASCounts.may_take_task?
      sleep 0.25
      nil
    end
    def dispatch(*)
      is_skipped = false
      result = super do |*job|
        yield(*job)
      rescue Sidekiq::JobRetry::Skip # further out, Sidekiq 6 also raises it for a failure
        is_skipped = true
        raise
      end
      ASCounts.count(0)
      result
    rescue Exception => error
      ASCounts.count(1) unless is_skipped || error.is_a?(Sidekiq::Shutdown)
      raise
    end
  end
  TracePoint.new(:end) do |trace|
    next unless trace.path.end_with?("/sidekiq/processor.rb") && trace.self.name == "Sidekiq::Processor"
    processor = trace.self
    trace.disable
    if %i[fetch dispatch].all? { |name| processor.private_method_defined?(name) } && defined?(Sidekiq::JobRetry::Skip)
      processor.prepend(Processor)
      update { |*numbers| numbers }
    else
      warn "AS cannot count the tasks of this Sidekiq"
    end
  end.enable
end
