#include "catalogue/download.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <new>
#include <regex>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "catalogue/part_file.h"
#include "core/environment.h"
#include "core/files/file_hash.h"
#include "core/format_size.h"
#include "core/interrupt.h"
#include "core/progress.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;
namespace {

/// One request as its callbacks see it.
struct Transfer {
  CURL* curl;
  PartFile& part;
  std::int64_t size;  ///< of the whole file; 0: not known
  Progress& progress;
  std::int64_t progress_unit;
  std::chrono::steady_clock::time_point begin_before;
  bool answered = false;
  std::int64_t offset = 0;      ///< in the server's file, of the next byte
  std::int64_t other_size = 0;  ///< that the server's file has instead
  int write_error = 0;
};

std::size_t receive(char* data, std::size_t, std::size_t count, void* user) {
  auto& transfer = *static_cast<Transfer*>(user);
  std::int64_t total = 0;
  if (!transfer.answered) {
    transfer.answered = true;
    long status = 0;
    curl_off_t offered = -1;
    curl_easy_getinfo(transfer.curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(transfer.curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &offered);
    // 206 is the rest that was asked for; anything else is the whole file.
    if (status == 206) transfer.offset = transfer.part.bytes();
    if (offered >= 0) total = transfer.offset + offered;
  }
  transfer.offset += static_cast<std::int64_t>(count);
  if (transfer.size > 0 &&
      (transfer.offset > transfer.size || (total > 0 && total != transfer.size))) {
    transfer.other_size = std::max(transfer.offset, total);
    return 0;
  }
  // Bytes that the part has already are skipped, so that a web page cannot replace them.
  if (transfer.offset <= transfer.part.bytes()) return count;
  const auto fresh = static_cast<std::size_t>(transfer.offset - transfer.part.bytes());
  transfer.write_error = transfer.part.append(data + (count - fresh), fresh);
  transfer.progress.update(transfer.part.bytes() / transfer.progress_unit);
  return transfer.write_error == 0 ? count : 0;
}

/// Ends a transfer that was interrupted or has not begun in time.
int should_stop(void* user, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& transfer = *static_cast<const Transfer*>(user);
  const bool late = !transfer.answered && std::chrono::steady_clock::now() > transfer.begin_before;
  return late ? 1 : pending_signal();
}

/// Why a request did not bring the whole file; `reason` is empty if it did.
struct Failure {
  std::string reason;
  bool passing = false;    ///< another try may help
  bool unreached = false;  ///< no server has answered so far
  double retry_after = 0;  ///< seconds that the server asks to wait
  long status = 0;         ///< of HTTP, if that is the reason
};

/// The seconds until the Hub's quota resets, from `RateLimit: "resolvers";r=0;t=55`; else 0.
curl_off_t rate_limit_reset(CURL* curl) {
  curl_header* header = nullptr;
  if (curl_easy_header(curl, "RateLimit", 0, CURLH_HEADER, -1, &header) != CURLHE_OK) return 0;
  std::cmatch seconds;
  const bool found = std::regex_search(header->value, seconds, std::regex(R"(; ?t=(\d{1,9}))"));
  return found ? std::stol(seconds[1]) : 0;
}

/// Adds how long the server asks to wait.
Failure with_retry_after(Failure failure, CURL* curl, long status) {
  constexpr curl_off_t longest_wait = 300;  // the window of the Hub's rate limits
  curl_off_t seconds = 0;
  curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &seconds);
  if (seconds <= 0 && status == 429) seconds = rate_limit_reset(curl);
  if (!failure.passing || seconds <= 0) return failure;
  failure.reason += fmt::format("; it asks to wait {} s", seconds);
  failure.passing = seconds <= longest_wait;
  failure.retry_after = static_cast<double>(seconds);
  return failure;
}

/// The Hub's own explanation of an error, in parentheses; empty if there is none.
std::string hub_explanation(CURL* curl) {
  curl_header* header = nullptr;
  if (curl_easy_header(curl, "X-Error-Message", 0, CURLH_HEADER, -1, &header) != CURLHE_OK) {
    return {};
  }
  std::string text = std::string(header->value).substr(0, 300);
  std::erase_if(text, [](char letter) { return letter < ' ' || letter > '~'; });
  return fmt::format(" ({})", text);
}

std::string host_of(const char* address) {
  std::cmatch parts;
  const bool found = address != nullptr &&
                     std::regex_search(address, parts, std::regex("//(?:[^/?#@]*@)?([^/?#]+)"));
  return found ? parts[1].str() : "this host";
}

/// The host of the latest request, which may be the target of a redirection.
std::string latest_host(CURL* curl) {
  const char* address = nullptr;
  curl_easy_getinfo(curl, CURLINFO_EFFECTIVE_URL, &address);
  return host_of(address);
}

/// Nothing if the proxy opened a tunnel, or was not asked to.
Failure refused_tunnel(CURL* curl) {
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_HTTP_CONNECTCODE, &status);
  if (status < 300) return {};
  return {fmt::format(
              "the proxy returned {}: {}", status,
              status == 407
                  ? "it requires authentication: https_proxy=http://NAME:PASSWORD@HOST:PORT"
                  : "check https_proxy, or ask its administrator to allow " + latest_host(curl)),
          status >= 500, true};
}

Failure failed_status(CURL* curl, long status, const std::string& address) {
  // The first host has granted access by redirecting, and a new try gets a new signed URL.
  if (status == 403 && latest_host(curl) != host_of(address.c_str())) {
    return {fmt::format("it redirects to {}, which returned 403{}: try again later, or ask whether "
                        "your network blocks that host",
                        latest_host(curl), hub_explanation(curl)),
            true};
  }
  const std::string answer = fmt::format("the server returned {}{}", status, hub_explanation(curl));
  switch (status) {
    case 401:
    case 403:
      return {answer +
              ", access denied: you may need to accept the licence on the model's page and set "
              "HF_TOKEN"};
    case 404:
    case 410:
      return {answer + ", not found: the file may have moved; check for a newer version of OASIS"};
    case 407:
      return {answer +
              ", the proxy requires authentication: https_proxy=http://NAME:PASSWORD@HOST:PORT"};
    case 429:
      return {answer + ": try again later; on Hugging Face, HF_TOKEN raises the rate limit", true};
    default:
      return {answer + ": try again later", status == 408 || status == 416 || status >= 500};
  }
}

double connect_limit(const Patience& patience) {
  return patience.begin_seconds > 0 ? std::min(patience.connect_seconds, patience.begin_seconds)
                                    : patience.connect_seconds;
}

/// Which time limit ended the request, if it was one of ours; else libcurl's own words.
std::string describe_end(CURLcode code, const Transfer& transfer, const Patience& patience,
                         const char* detail) {
  if (code == CURLE_ABORTED_BY_CALLBACK) {
    return fmt::format("no response within {:.2g} s", patience.begin_seconds);
  }
  curl_off_t connected = 0;
  curl_easy_getinfo(transfer.curl, CURLINFO_PRETRANSFER_TIME_T, &connected);
  long sent = 0;  // newer versions of libcurl set that time for a failed connection too
  curl_easy_getinfo(transfer.curl, CURLINFO_REQUEST_SIZE, &sent);
  if (code == CURLE_OPERATION_TIMEDOUT && (connected == 0 || sent == 0)) {
    return fmt::format("no connection within {:.2g} s", connect_limit(patience));
  }
  return *detail != '\0' ? detail : curl_easy_strerror(code);
}

Failure different_file(std::int64_t bytes, std::int64_t expected) {
  return {
      fmt::format("the server sent a different file: {} bytes{}; the network may be "
                  "redirecting to a login page",
                  bytes, expected > 0 ? fmt::format(", not {}", expected) : "")};
}

Failure failure_of(CURLcode code, const Transfer& transfer, const std::string& address,
                   const std::string& text) {
  Failure refusal = refused_tunnel(transfer.curl);
  if (code != CURLE_OK && !refusal.reason.empty()) return refusal;
  const bool unreached = !transfer.part.has_grown();
  switch (code) {
    case CURLE_OK:
      if (transfer.offset < transfer.part.bytes()) {
        return different_file(transfer.offset, transfer.size);
      }
      if (transfer.part.bytes() >= transfer.size) return {};
      return {"the download is incomplete: try again to resume it", true};
    case CURLE_WRITE_ERROR:
      if (transfer.write_error != 0) transfer.part.fail(transfer.write_error);
      return different_file(transfer.other_size, transfer.size);
    case CURLE_HTTP_RETURNED_ERROR: {
      long status = 0;
      curl_easy_getinfo(transfer.curl, CURLINFO_RESPONSE_CODE, &status);
      Failure failure = failed_status(transfer.curl, status, address);
      failure.status = status;
      return with_retry_after(failure, transfer.curl, status);
    }
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_PROXY:
      return {text + ": check the proxy in https_proxy", true, unreached};
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
      return {text + ": check the network, or the proxy in https_proxy", true, unreached};
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
      return {text + ": behind a proxy that inspects TLS, set SSL_CERT_FILE to its certificate"};
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_URL_MALFORMAT:
    case CURLE_TOO_MANY_REDIRECTS:
      return {text + ": check the URL and the proxy"};
    default:
      if (!unreached) return {text + ": try again to resume the download", true};
      return {text + ": check the network, or the proxy in https_proxy, or try again later", true,
              true};
  }
}

std::chrono::steady_clock::time_point latest_begin(const Patience& patience) {
  using Clock = std::chrono::steady_clock;
  if (patience.begin_seconds <= 0) return Clock::time_point::max();
  return Clock::now() + std::chrono::duration_cast<Clock::duration>(
                            std::chrono::duration<double>(patience.begin_seconds));
}

/// The file that curl, pip and Python would trust. libcurl reads none of their variables, and its
/// own default is that of the system that it was built on.
std::string certificate_file() {
  for (const char* variable : {"SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"}) {
    std::string file = from_environment(variable, "");
    if (!file.empty()) return file;
  }
  for (const char* file : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                           "/etc/ssl/ca-bundle.pem"}) {
    if (::access(file, R_OK) == 0) return file;
  }
  return {};
}

void trust_certificates(CURL* curl) {
  const std::string file = certificate_file(), folder = from_environment("SSL_CERT_DIR", "");
  if (!file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, file.c_str());
    curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, file.c_str());
  }
  if (!folder.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAPATH, folder.c_str());
    curl_easy_setopt(curl, CURLOPT_PROXY_CAPATH, folder.c_str());
  }
}

Failure request(const Download& file, PartFile& part, const Patience& patience, Progress& progress,
                std::int64_t progress_unit, bool asks_for_range) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(),
                                                                 &curl_easy_cleanup);
  if (!curl) throw std::bad_alloc();
  Transfer transfer{curl.get(), part, file.size, progress, progress_unit, latest_begin(patience)};
  std::string detail(CURL_ERROR_SIZE, '\0');
  const auto set = [&](CURLoption option, auto value) {
    curl_easy_setopt(curl.get(), option, value);
  };
  const std::string agent = "oasis/" + version();
  const std::string rest = fmt::format("{}-", part.bytes());
  set(CURLOPT_URL, file.address.c_str());
  set(CURLOPT_USERAGENT, agent.c_str());
  // Who began encrypted stays so through every redirection.
  const char* protocols = file.address.starts_with("https:") ? "https" : "http,https";
  set(CURLOPT_PROTOCOLS_STR, protocols);
  set(CURLOPT_REDIR_PROTOCOLS_STR, protocols);
  set(CURLOPT_FOLLOWLOCATION, 1L);
  set(CURLOPT_MAXREDIRS, 10L);
  set(CURLOPT_FAILONERROR, 1L);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // does not wait for a name server that stays silent
  set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(1000 * connect_limit(patience)));
  set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(patience.stall_seconds));
  if (asks_for_range && part.bytes() > 0) set(CURLOPT_RANGE, rest.c_str());
  if (!file.token.empty()) {
    set(CURLOPT_HTTPAUTH, static_cast<long>(CURLAUTH_BEARER));
    set(CURLOPT_XOAUTH2_BEARER, file.token.c_str());
  }
  trust_certificates(curl.get());
  set(CURLOPT_ERRORBUFFER, detail.data());
  set(CURLOPT_WRITEFUNCTION, &receive);
  set(CURLOPT_WRITEDATA, &transfer);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, &should_stop);
  set(CURLOPT_XFERINFODATA, &transfer);
  const CURLcode code = curl_easy_perform(curl.get());
  throw_if_interrupted();
  return failure_of(code, transfer, file.address,
                    describe_end(code, transfer, patience, detail.c_str()));
}

void pause(double seconds) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::duration<double>(seconds);
  while (std::chrono::steady_clock::now() < end) {
    throw_if_interrupted();
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

bool has_hash(const PartFile& part, const std::string& sha256) {
  try {
    return sha256.empty() || file_hash(part.path()) == "sha256:" + sha256;
  } catch (const Error&) {
    part.throw_if_taken();
    throw;
  }
}

}  // namespace

void check_room(const fs::path& folder, std::int64_t needed) {
  std::error_code unknown;
  const auto space = fs::space(folder, unknown);
  if (unknown || needed <= 0 || space.available >= static_cast<std::uintmax_t>(needed)) return;
  throw Error(fmt::format(
      "{}: {} are needed and {} are free: free some disk space, or link the folder to another disk",
      folder.string(), format_size(needed),
      format_size(static_cast<std::int64_t>(space.available))));
}

void download(const Download& file, const Patience& patience) {
  fs::create_directories(file.to.parent_path());
  using Others = PartFile::Others;
  const Others others = file.sha256.empty() ? Others::discard : Others::resume;
  PartFile part(file.to, patience.takes_over ? others : Others::leave);
  if (file.size > 0 && part.bytes() > file.size) part.begin_anew();
  check_room(file.to.parent_path(), file.size - part.bytes());
  const bool small = file.size > 0 && file.size < 10'000'000;
  const std::int64_t unit = small ? 1000 : 1'000'000;
  Progress progress("downloading " + (file.name.empty() ? file.to.filename().string() : file.name),
                    small ? "kB" : "MB", file.size / unit, part.bytes() / unit);
  std::int64_t furthest = part.bytes();
  bool in_pieces = furthest > 0, asks_for_range = true;
  Download asked = file;
  for (int fruitless = 0;;) {
    if (file.size == 0 || part.bytes() < file.size) {
      const Failure failure = request(asked, part, patience, progress, unit, asks_for_range);
      // The server's file is no longer than the part. Only its content can show which is wrong.
      if (failure.status == 416) asks_for_range = false;
      // The Hub refuses an expired token even for a public file.
      if (failure.status == 401 && !asked.token.empty()) {
        log::warn(
            "{}: the token was refused; trying without it. To renew it, run hf auth login or set "
            "HF_TOKEN",
            file.address);
        asked.token.clear();
        continue;
      }
      if (!failure.reason.empty()) {
        fruitless = part.bytes() > furthest ? 0 : fruitless + 1;
        furthest = std::max(furthest, part.bytes());
        const int tries = failure.unreached ? std::min(patience.tries, 2) : patience.tries;
        if (!failure.passing || fruitless >= tries) {
          throw NotFetched(fmt::format("{}: {}", file.address, failure.reason));
        }
        log::debug("{}: {}", file.address, failure.reason);
        if (failure.retry_after > 0)
          log::info("{} asks to wait {} s", file.address, failure.retry_after);
        pause(std::max(patience.pause_seconds * fruitless, failure.retry_after));
        if (file.sha256.empty()) part.begin_anew();
        in_pieces = part.bytes() > 0;
        continue;
      }
    }
    if (has_hash(part, file.sha256)) break;
    part.begin_anew();
    if (!in_pieces) {
      throw NotFetched(
          fmt::format("{}: the download is not the published file (its SHA-256 differs) and was "
                      "deleted: try again later, or from another network",
                      file.address));
    }
    log::warn("{}: the resumed download is corrupt; downloading it again", file.address);
    in_pieces = false;
  }
  progress.finish();
  part.finish();
}

}  // namespace oasis::catalogue
