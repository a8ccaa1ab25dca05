#pragma once

#include <string_view>

/// One entry point per parser, shared by the libFuzzer programs and the replay test. Each returns
/// if the parser accepts the input or throws `oasis::Error`. Any other outcome is a finding.
/// `fuzz_NAME` has its inputs in `corpus/NAME.tar.gz`, and its findings in `corpus/NAME/`.
namespace oasis::fuzz {

/// A safetensors file. Input that starts with a brace is also read as a shard index, and as a
/// header without its length, followed by a form feed and the data.
void fuzz_safetensors(std::string_view input);
/// A zip archive, also read as a `.pth` file.
void fuzz_zip(std::string_view input);
/// A `.pth` file in the legacy format: pickles and storages, with no checksums to hinder fuzzing.
void fuzz_pickle(std::string_view input);
/// A `.param` file, a form feed, and the `.bin` file.
void fuzz_ncnn(std::string_view input);
/// A YAML file, its base and one `--set`, separated by form feeds.
void fuzz_config(std::string_view input);
/// The expression of an attention pattern.
void fuzz_mask_expression(std::string_view input);
/// An image file, also read as bare EXIF data.
void fuzz_image_header(std::string_view input);
/// The `journal.json` of `--resume`.
void fuzz_journal(std::string_view input);
/// A `.packets` file of `--resume`.
void fuzz_packets(std::string_view input);
/// An output file, with or without the metadata that marks it as upscaled by OASIS.
void fuzz_marks(std::string_view input);

}  // namespace oasis::fuzz
