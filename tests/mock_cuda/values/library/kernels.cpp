// A launch of one of OASIS's kernels runs the function of the same name in this library.
#include "kernels.h"

#include <cxxabi.h>
#include <elf.h>
#include <sys/mman.h>

#include <bit>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <unordered_map>
#include <vector>

#include "allocations.h"
#include "block_run.h"
#include "report.h"
#include "state.h"
#include "values.h"

namespace values {
namespace {

struct Kernel {
  void* function;
  Binder bind;
};

// Maps each source file to the parameter lists of its kernels and their binders.
using Binders = std::multimap<std::string, std::pair<std::string, Binder>>;
// Maps the program's host stub of each kernel to the kernel's mangled name.
using Symbols = std::unordered_map<const void*, const char*>;

std::string demangled(const char* symbol) {
  char* text = abi::__cxa_demangle(symbol, nullptr, nullptr, nullptr);
  const std::string name = text != nullptr ? text : symbol;
  std::free(text);
  return name;
}

bool is_ours(const char* symbol) { return std::strncmp(symbol, "_ZN5oasis7kernels", 17) == 0; }

/// Kernels are local to their files, so only the library's own symbol table has their names.
std::map<std::string, Kernel> find_kernels() {
  Dl_info library;
  dladdr(reinterpret_cast<void*>(&find_kernels), &library);
  std::vector<char> file(std::filesystem::file_size(library.dli_fname));
  std::ifstream(library.dli_fname, std::ios::binary)
      .read(file.data(), static_cast<std::streamsize>(file.size()));
  const auto* sections =
      reinterpret_cast<Elf64_Shdr*>(&file[reinterpret_cast<Elf64_Ehdr*>(file.data())->e_shoff]);
  const Elf64_Shdr* table = sections;
  while (table->sh_type != SHT_SYMTAB) ++table;
  std::map<std::string, Kernel> kernels;
  std::string source;
  for (std::size_t at = 0; at < table->sh_size; at += sizeof(Elf64_Sym)) {
    const auto& symbol = *reinterpret_cast<Elf64_Sym*>(&file[table->sh_offset + at]);
    const char* text = &file[sections[table->sh_link].sh_offset + symbol.st_name];
    if (ELF64_ST_TYPE(symbol.st_info) == STT_FILE) source = text;
    if (ELF64_ST_TYPE(symbol.st_info) != STT_FUNC || !is_ours(text)) continue;
    const std::string name = demangled(text);
    for (auto [each, end] = mock::immortal<Binders>().equal_range(source); each != end; ++each) {
      const auto& [parameters, bind] = each->second;
      if (name.ends_with(parameters))
        kernels[name] = {static_cast<char*>(library.dli_fbase) + symbol.st_value, bind};
    }
  }
  return kernels;
}

void run(const void* stub, dim3 grid, dim3 block, void** arguments, std::size_t shared_bytes,
         cudaStream_t stream) {
  if (Rehearsal::current != nullptr) return;
  static const auto kernels = find_kernels();
  static const std::regex bf16("__nv_bfloat16"), fp16("__half");
  std::string name = demangled(mock::immortal<Symbols>().at(stub));
  name = std::regex_replace(std::regex_replace(name, bf16, "oasis::kernels::Bf16"), fp16,
                            "oasis::kernels::Fp16");
  const auto found = kernels.find(name);
  if (found == kernels.end()) fatal("no emulated kernel " + name);
  const auto body = found->second.bind(found->second.function, arguments);
  enqueue(stream, name, [=, label = found->first.c_str()] {
    oasis::kernels::emulation::run_grid(label, {int(grid.x), int(grid.y), int(grid.z)},
                                        int(block.x), int(shared_bytes), body);
  });
}

}  // namespace

bool add_signature(const char* source_file, const std::type_info& function_type, Binder bind) {
  const std::string type = demangled(function_type.name());
  mock::immortal<Binders>().insert(
      {std::filesystem::path(source_file).filename(), {type.substr(type.find('(')), bind}});
  return true;
}

void keep(void*) {}

void check_pointers(const void* words, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    const std::uintptr_t word = static_cast<const std::uintptr_t*>(words)[i];
    unsigned char resident;
    if (word >> 40 == 0 ||
        mincore(std::bit_cast<void*>(word & ~std::uintptr_t{4095}), 1, &resident) != 0)
      continue;
    const int owner = mock::owner_of(std::bit_cast<void*>(word));
    if (owner != mock::current_device && owner != mock::kPinned) {
      fatal("a kernel was given a pointer to the host's memory or another GPU's");
    }
  }
}

}  // namespace values

using namespace values;

/// Overrides the mock's function, which every kernel launch of LibTorch, cuBLAS and cuDNN reaches.
void mock::count_launch(const std::string& kernel) {
  static const auto mocked = reinterpret_cast<decltype(&count_launch)>(dlsym(
      RTLD_NEXT, "_ZN4mock12count_launchERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE"));
  if (Rehearsal::current != nullptr) {
    ++Rehearsal::current->launches;
  } else if (!is_ours(kernel.c_str()) && kernel != "memcpy" && kernel != "memset") {
    fatal("nothing computes the values of " + demangled(kernel.c_str()));
  }
  mocked(kernel);
}

extern "C" {

// NOLINTNEXTLINE(bugprone-reserved-identifier): the name that nvcc's host code calls.
void __cudaRegisterFunction(void** fat_binary, const char* stub, char* device_name,
                            const char* symbol) {
  static const auto mocked = MOCKED(__cudaRegisterFunction);
  if (is_ours(symbol)) mock::immortal<Symbols>()[stub] = symbol;
  mocked(fat_binary, stub, device_name, symbol);
}

cudaError_t cudaLaunchKernel(const void* stub, dim3 grid, dim3 block, void** arguments,
                             std::size_t shared_bytes, cudaStream_t stream) {
  const cudaError_t status =
      MOCKED(cudaLaunchKernel)(stub, grid, block, arguments, shared_bytes, stream);
  if (status == cudaSuccess) run(stub, grid, block, arguments, shared_bytes, stream);
  return status;
}

// NOLINTNEXTLINE(bugprone-reserved-identifier): the name that nvcc's host code calls.
cudaError_t __cudaLaunchKernel(const void* stub, dim3 grid, dim3 block, void** arguments,
                               std::size_t shared_bytes, cudaStream_t stream) {
  return cudaLaunchKernel(stub, grid, block, arguments, shared_bytes, stream);
}

}  // extern "C"
