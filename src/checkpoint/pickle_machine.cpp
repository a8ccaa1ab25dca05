#include "checkpoint/pickle_machine.h"

#include <fmt/format.h>

#include <cstring>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "checkpoint/strict_json.h"
#include "core/files/input_limits.h"

// Opcodes: Lib/pickletools.py of CPython.

namespace oasis::checkpoint {

bool PickleTree::is_global(std::uint32_t index, std::string_view module,
                           std::string_view name) const {
  const PickleValue& value = values_[index];
  return value.kind == PickleKind::global && value.text == module && value.name == name;
}

class PickleMachine {
 public:
  PickleMachine(std::string_view bytes, std::size_t position, const std::string& where)
      : bytes_(bytes), position_(position), where_(where) {}

  PickleTree run() {
    std::size_t instructions = 0;
    for (std::uint8_t opcode; (opcode = number<std::uint8_t>()) != '.';) {
      if (++instructions > limits::kPickleInstructions) {
        throw unreadable(where_, "its pickle has more than the limit of {} instructions",
                         limits::kPickleInstructions);
      }
      step(opcode);
    }
    tree_.root_ = pop();
    return std::move(tree_);
  }

  std::size_t position() const { return position_; }

 private:
  using Index = std::uint32_t;

  [[noreturn]] void fail(const std::string& why) const {
    throw unreadable(where_, "broken pickle at byte {}: {}", position_, why);
  }

  std::string_view take(std::uint64_t count) {
    if (count > bytes_.size() - position_) fail("it is truncated");
    const std::string_view part = bytes_.substr(position_, count);
    position_ += count;
    return part;
  }

  template <typename T>
  T number() {
    T value;
    std::memcpy(&value, take(sizeof(T)).data(), sizeof(T));
    return value;
  }

  std::string_view line() {
    const std::size_t end = bytes_.find('\n', position_);
    if (end == std::string_view::npos) fail("it is truncated");
    const std::string_view text = take(end - position_);
    take(1);
    return text;
  }

  PickleValue& push(PickleKind kind) {
    stack_.push_back(static_cast<Index>(tree_.values_.size()));
    PickleValue& value = tree_.values_.emplace_back();
    value.kind = kind;
    return value;
  }

  void push_integer(std::int64_t value, PickleKind kind = PickleKind::integer) {
    push(kind).integer = value;
  }

  void push_text(PickleKind kind, std::string_view text) {
    push(kind).text = text;
    if (kind != PickleKind::text) return;
    try {
      static_cast<void>(nlohmann::json(text).dump());
    } catch (const nlohmann::json::type_error&) {
      fail("a string is not valid UTF-8");
    }
  }

  // Two's complement, little-endian, any length.
  void push_long(std::string_view text) {
    if (text.size() > 8) return push_text(PickleKind::big_integer, text);
    std::uint64_t bits = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
      bits |= static_cast<std::uint64_t>(static_cast<unsigned char>(text[i])) << (8 * i);
    }
    const bool negative = !text.empty() && (static_cast<unsigned char>(text.back()) & 0x80U) != 0;
    if (negative && text.size() < 8) bits |= ~std::uint64_t{0} << (8 * text.size());
    return push_integer(static_cast<std::int64_t>(bits));
  }

  std::size_t floor() const { return marks_.empty() ? 0 : marks_.back(); }

  Index pop() {
    if (stack_.size() <= floor()) fail("its stack is empty");
    const Index top = stack_.back();
    stack_.pop_back();
    return top;
  }

  Index top() const {
    if (stack_.size() <= floor()) fail("its stack is empty");
    return stack_.back();
  }

  // Everything above the last mark, and the mark.
  std::vector<Index> pop_to_mark() {
    if (marks_.empty()) fail("a mark is missing");
    const auto first = stack_.begin() + static_cast<std::ptrdiff_t>(marks_.back());
    std::vector<Index> items(first, stack_.end());
    stack_.erase(first, stack_.end());
    marks_.pop_back();
    return items;
  }

  // The last ones, in the order in which they came.
  std::vector<Index> pop_last(std::size_t count) {
    std::vector<Index> items(count);
    for (std::size_t i = count; i-- > 0;) items[i] = pop();
    return items;
  }

  void push_container(PickleKind kind, std::vector<Index> items = {}) {
    push(kind).items = std::move(items);
  }

  // Items for the container on top of the stack; those of an opaque object are dropped.
  void extend(PickleKind kind, const std::vector<Index>& items) {
    if (kind == PickleKind::dictionary && items.size() % 2 != 0) fail("a key has no value");
    PickleValue& target = tree_.values_[top()];
    if (target.kind == PickleKind::call) return;
    if (target.kind != kind) fail("items are added to a value of the wrong container type");
    target.items.insert(target.items.end(), items.begin(), items.end());
  }

  void step(std::uint8_t opcode) {
    switch (opcode) {
      case 'N':
        return push_container(PickleKind::none);
      case 0x88:
        return push_integer(1, PickleKind::boolean);
      case 0x89:
        return push_integer(0, PickleKind::boolean);
      case 'K':
        return push_integer(number<std::uint8_t>());
      case 'M':
        return push_integer(number<std::uint16_t>());
      case 'J':
        return push_integer(number<std::int32_t>());
      case 'G':
        take(8);
        return push_container(PickleKind::real);
      case 0x8a:
        return push_long(take(number<std::uint8_t>()));
      case 0x8b:
        return push_long(take(number<std::uint32_t>()));

      // Strings of Python 2 are keys and names, hence texts.
      case 'U':
      case 0x8c:
        return push_text(PickleKind::text, take(number<std::uint8_t>()));
      case 'T':
      case 'X':
        return push_text(PickleKind::text, take(number<std::uint32_t>()));
      case 0x8d:
        return push_text(PickleKind::text, take(number<std::uint64_t>()));
      case 'C':
        return push_text(PickleKind::bytes, take(number<std::uint8_t>()));
      case 'B':
        return push_text(PickleKind::bytes, take(number<std::uint32_t>()));
      case 0x8e:
      case 0x96:
        return push_text(PickleKind::bytes, take(number<std::uint64_t>()));

      case '(':
        marks_.push_back(stack_.size());
        return;
      case ')':
      case 0x85:
      case 0x86:
      case 0x87:
        return push_container(PickleKind::tuple, pop_last(opcode == ')' ? 0 : opcode - 0x84));
      case 't':
      case 0x91:  // a frozen set
        return push_container(PickleKind::tuple, pop_to_mark());
      case '}':
        return push_container(PickleKind::dictionary);
      case ']':
      case 0x8f:  // a set
        return push_container(PickleKind::list);
      case 'a':
        return extend(PickleKind::list, pop_last(1));
      case 's':
        return extend(PickleKind::dictionary, pop_last(2));
      case 'e':
      case 0x90:
        return extend(PickleKind::list, pop_to_mark());
      case 'u':
        return extend(PickleKind::dictionary, pop_to_mark());

      case 0x80:
        if (const int protocol = number<std::uint8_t>(); protocol > 5) {
          fail(fmt::format("protocol {} is not supported", protocol));
        }
        return;
      case 0x95:
        if (number<std::uint64_t>() > bytes_.size() - position_) fail("a frame is truncated");
        return;
      case '0':
        // As Python does: a mark is an item too.
        if (!marks_.empty() && marks_.back() == stack_.size()) {
          marks_.pop_back();
        } else {
          pop();
        }
        return;
      case '1':
        pop_to_mark();
        return;
      case '2':
        stack_.push_back(top());
        return;
      case 'q':
        return remember(number<std::uint8_t>());
      case 'r':
        return remember(number<std::uint32_t>());
      case 0x94:
        return remember(memo_.size());
      case 'h':
        return recall(number<std::uint8_t>());
      case 'j':
        return recall(number<std::uint32_t>());

      case 'c': {
        const std::string_view module = line();
        return push_global(module, line());
      }
      case 0x93: {
        const std::vector<Index> names = pop_last(2);
        if (tree_[names[0]].kind != PickleKind::text || tree_[names[1]].kind != PickleKind::text) {
          fail("the name of a global is not a string");
        }
        return push_global(tree_[names[0]].text, tree_[names[1]].text);
      }
      case 0x92:  // with keyword arguments, which no tensor has
        pop();
        return push_call(pop_last(2));
      case 'R':
      case 0x81:
        return push_call(pop_last(2));
      case 'b':  // the state of the object below
        pop();
        static_cast<void>(top());
        return;
      case 'Q':
        return push_container(PickleKind::persistent, pop_last(1));
      default:
        fail(fmt::format("unknown opcode 0x{:02x}", opcode));
    }
  }

  void remember(std::uint64_t slot) { memo_[slot] = top(); }

  void recall(std::uint64_t slot) {
    const auto found = memo_.find(slot);
    if (found == memo_.end()) fail(fmt::format("memo entry {} was never stored", slot));
    stack_.push_back(found->second);
  }

  void push_global(std::string_view module, std::string_view name) {
    PickleValue& value = push(PickleKind::global);
    value.text = module;
    value.name = name;
  }

  // What is called, and its arguments.
  void push_call(std::vector<Index> call) {
    if (tree_[call[1]].kind != PickleKind::tuple) fail("the arguments of a call are not a tuple");
    if (tree_.is_global(call[0], "collections", "OrderedDict")) return push_ordered(call[1]);
    push_container(PickleKind::call, std::move(call));
  }

  // Empty, or (Python 2) with its items as a list of pairs.
  void push_ordered(Index arguments) {
    std::vector<Index> items;
    if (!tree_[arguments].items.empty()) {
      for (const Index pair : tree_[tree_[arguments].items.front()].items) {
        if (tree_[pair].items.size() != 2) fail("an OrderedDict is not made of pairs");
        items.insert(items.end(), tree_[pair].items.begin(), tree_[pair].items.end());
      }
      // One list may be named many times: what is copied stays below the length of the pickle.
      copied_ += items.size();
      if (copied_ > bytes_.size()) fail("an OrderedDict repeats itself");
    }
    push_container(PickleKind::dictionary, std::move(items));
  }

  std::string_view bytes_;
  std::size_t position_;
  const std::string& where_;
  PickleTree tree_;
  std::vector<Index> stack_;
  std::vector<std::size_t> marks_;
  std::map<std::uint64_t, Index>
      memo_;  ///< ordered: a file could choose slots whose hashes collide
  std::size_t copied_ = 0;
};

PickleTree read_pickle(std::string_view bytes, std::size_t& position, const std::string& where) {
  PickleMachine machine(bytes, position, where);
  PickleTree tree = machine.run();
  position = machine.position();
  return tree;
}

}  // namespace oasis::checkpoint
