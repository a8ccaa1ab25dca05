#include "oasis/core/log.h"

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <mutex>

#include "core/log_wording.h"
#include "core/quiet_work.h"
#include "core/terminal.h"

namespace oasis::log {
namespace {

class TerminalSink final : public spdlog::sinks::base_sink<std::mutex> {
  void sink_it_(const spdlog::details::log_msg& message) override {
    const std::string line(message.payload.begin(), message.payload.end());
    terminal::print(terminal::Stream::err, line + "\n");
  }
  void flush_() override {}
};

spdlog::logger& logger() {
  static spdlog::logger instance = [] {
    spdlog::logger made("oasis", std::make_shared<TerminalSink>());
    made.set_level(spdlog::level::info);
    return made;
  }();
  return instance;
}

/// spdlog's name of a level, and what its lines begin with.
struct Kind {
  spdlog::level::level_enum level;
  const char* label;
};

const Kind& kind_of(Level level) {
  static constexpr Kind kinds[] = {{spdlog::level::debug, ""},
                                   {spdlog::level::info, ""},
                                   {spdlog::level::warn, "warning: "},
                                   {spdlog::level::err, "error: "},
                                   {spdlog::level::off, ""}};
  return kinds[static_cast<std::size_t>(level)];
}

std::atomic<Reword> rewording{nullptr};

}  // namespace

Reword set_rewording(Reword reword) { return rewording.exchange(reword); }

void set_level(Level level) { logger().set_level(kind_of(level).level); }

void write(Level level, const std::string& message) {
  if (QuietWork* quiet = QuietWork::current()) {
    if (level == Level::warn) quiet->warnings.push_back(message);
    level = Level::debug;
  }
  const Reword reword = rewording;
  logger().log(kind_of(level).level, "{}{}", kind_of(level).label,
               reword != nullptr ? reword(message) : message);
}

}  // namespace oasis::log
