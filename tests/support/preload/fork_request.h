#pragma once

#include <sys/socket.h>
#include <sys/types.h>

#include <array>
#include <csignal>
#include <cstring>

namespace oasis::test {

/// The only argument of a program that is to become a fork server.
inline constexpr const char* kForkServerOption = "--fork-server";

/// The signals that fork_client passes on to its fork.
inline constexpr std::array kForwardedSignals = {SIGHUP,  SIGINT,  SIGQUIT,
                                                 SIGTERM, SIGUSR1, SIGUSR2};

/// What fork_client sends to fork_server, which reads the rest of the call from /proc.
struct ForkRequest {
  pid_t client = 0;
  struct Files {
    std::array<int, 3> streams;
    /// A socket. It gets the fork's process id, or 0 if the call is declined, and then its wait
    /// status.
    int reply;
  } files{};

  bool send(int socket) { return transfer(socket, /*sending=*/true); }
  bool receive(int socket) { return transfer(socket, /*sending=*/false); }

 private:
  bool transfer(int socket, bool sending) {
    iovec data{&client, sizeof(client)};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(Files))> control{};
    msghdr message{};
    message.msg_iov = &data;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    cmsghdr* header = CMSG_FIRSTHDR(&message);
    if (sending) {
      header->cmsg_len = CMSG_LEN(sizeof(files));
      header->cmsg_level = SOL_SOCKET;
      header->cmsg_type = SCM_RIGHTS;
      std::memcpy(CMSG_DATA(header), &files, sizeof(files));
      return ::sendmsg(socket, &message, MSG_NOSIGNAL) > 0;
    }
    if (::recvmsg(socket, &message, 0) <= 0) return false;
    std::memcpy(&files, CMSG_DATA(header), sizeof(files));
    return true;
  }
};

}  // namespace oasis::test
