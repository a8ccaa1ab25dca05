#pragma once

#include <string>

/// The environment variables and files that configure `huggingface_hub`, read as it reads them.
namespace oasis::catalogue {

/// `HF_TOKEN`, else the token that `hf auth login` stored; empty if there is none.
std::string hub_token();

/// Whether `HF_HUB_OFFLINE` forbids requests to the Hub.
bool hub_is_offline();

}  // namespace oasis::catalogue
