#include "train/run/event_file.h"

#include <fmt/format.h>

#include <chrono>
#include <cstring>
#include <fstream>
#include <iterator>
#include <string_view>

namespace oasis::train {
namespace {

double now() {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

template <typename T>
std::string little_endian(T value) {
  std::string bytes(sizeof(T), '\0');
  std::memcpy(bytes.data(), &value, sizeof(T));
  return bytes;
}

std::string varint(std::uint64_t value) {
  std::string bytes;
  for (; value >= 0x80; value >>= 7) bytes.push_back(static_cast<char>((value & 0x7F) | 0x80));
  bytes.push_back(static_cast<char>(value));
  return bytes;
}

std::string key(int field, int wire_type) {
  return varint(static_cast<std::uint64_t>(field << 3 | wire_type));
}

std::string length_delimited(int field, const std::string& payload) {
  return key(field, 2) + varint(payload.size()) + payload;
}

std::uint32_t masked(std::uint32_t crc) { return ((crc >> 15) | (crc << 17)) + 0xA282EAD8U; }

constexpr const char* kEventFile = "events.out.tfevents.";

/// Returns a name that sorts after those of earlier files, since TensorBoard reads them in that
/// order. It has nanoseconds, because a run can resume within the second in which it began.
std::string new_file_name() {
  constexpr std::int64_t kPerSecond = std::nano::den;
  const std::int64_t time =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::nanoseconds(1);
  return fmt::format("{}{}.oasis.{:09}", kEventFile, time / kPerSecond, time % kPerSecond);
}

/// Of an event as `EventFile` writes it: the time, then the step; 0 where there is none.
std::int64_t step_of_event(std::string_view event) {
  constexpr std::size_t after_time = 9;
  if (event.size() <= after_time || event.substr(after_time, 1) != key(2, 0)) return 0;
  std::uint64_t step = 0;
  int shift = 0;
  for (const char byte : event.substr(after_time + 1)) {
    step |= static_cast<std::uint64_t>(byte & 0x7F) << shift;
    shift += 7;
    if ((byte & 0x80) == 0 || shift > 63) break;
  }
  return static_cast<std::int64_t>(step);
}

/// The length of the whole records up to the first one of a later step.
std::uint64_t records_until(std::string_view records, std::int64_t last_step) {
  constexpr std::size_t before = 12, after = 4;  // length and checksums around a payload
  std::size_t place = 0;
  while (records.size() - place >= before + after) {
    std::uint64_t length = 0;
    std::memcpy(&length, records.data() + place, sizeof(length));
    if (length > records.size() - place - before - after) break;
    if (step_of_event(records.substr(place + before, length)) > last_step) break;
    place += before + length + after;
  }
  return place;
}

/// Whether there was anything to cut.
bool cut_earlier_files(const std::filesystem::path& folder, std::int64_t last_step) {
  bool cut = false;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    const std::string name = entry.path().filename().string();
    if (!name.starts_with(kEventFile) || name.find(".oasis.") == std::string::npos) continue;
    std::ifstream stream(entry.path(), std::ios::binary);
    const std::string records((std::istreambuf_iterator<char>(stream)), {});
    const std::uint64_t length = records_until(records, last_step);
    if (length == records.size()) continue;
    std::filesystem::resize_file(entry.path(), length);
    cut = true;
  }
  return cut;
}

}  // namespace

std::uint32_t crc32c(const std::string& bytes) {
  std::uint32_t crc = 0xFFFFFFFFU;
  for (const char byte : bytes) {
    crc ^= static_cast<std::uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82F63B78U : 0);
  }
  return ~crc;
}

EventFile::EventFile(const std::filesystem::path& folder, std::int64_t resumed_at)
    : file_(folder / new_file_name(), 0) {
  record(key(1, 1) + little_endian(now()) + length_delimited(3, "brain.Event:2"));
  if (!cut_earlier_files(folder, resumed_at)) return;
  // SessionLog { status: START }: a reader drops what it knows of this step and later ones.
  record(key(1, 1) + little_endian(now()) + key(2, 0) +
         varint(static_cast<std::uint64_t>(resumed_at + 1)) +
         length_delimited(7, key(1, 0) + varint(1)));
}

void EventFile::scalar(const std::string& tag, std::int64_t step, double value) {
  const std::string entry =
      length_delimited(1, tag) + key(2, 5) + little_endian(static_cast<float>(value));
  record(key(1, 1) + little_endian(now()) + key(2, 0) + varint(static_cast<std::uint64_t>(step)) +
         length_delimited(5, length_delimited(1, entry)));
}

void EventFile::record(const std::string& payload) {
  const std::string length = little_endian(static_cast<std::uint64_t>(payload.size()));
  file_.write(length + little_endian(masked(crc32c(length))) + payload +
              little_endian(masked(crc32c(payload))));
}

}  // namespace oasis::train
