// Names of fields from debug information: what the source calls the bytes at an offset of a record or global.
// Unions are not looked into (a nameless one is as good as its first member), nor library types inside of others (whose
// members' names begin with an underscore).
// Plain functions over plain handles; `fields.rs` and `symbols.rs` declare exactly these.

#include <cstring>
#include <string>

#include "llvm-c/Core.h"
#include "llvm/ADT/StringMap.h"
#include "llvm/BinaryFormat/Dwarf.h"
#include "llvm/Demangle/Demangle.h"
#include "llvm/IR/DebugInfo.h"
#include "llvm/IR/DebugInfoMetadata.h"
#include "llvm/IR/GlobalVariable.h"
#include "llvm/IR/Module.h"

using namespace llvm;

namespace {

/// A type without its typedefs and qualifiers.
const DIType *plain(const DIType *type) {
  while (const auto *derived = dyn_cast_or_null<DIDerivedType>(type)) {
    switch (derived->getTag()) {
    case dwarf::DW_TAG_typedef:
    case dwarf::DW_TAG_const_type:
    case dwarf::DW_TAG_volatile_type:
    case dwarf::DW_TAG_restrict_type:
    case dwarf::DW_TAG_atomic_type:
      type = derived->getBaseType();
      break;
    default:
      return type;
    }
  }
  return type;
}

std::string ending(uint64_t bits) { return bits < 8 ? "" : "+" + std::to_string(bits / 8); }

std::string path(const DIType *type, uint64_t bits, bool inMember);

std::string pathInArray(const DICompositeType *array, uint64_t bits, bool inMember) {
  const DIType *element = plain(array->getBaseType());
  uint64_t size = element ? element->getSizeInBits() : 0;
  if (size == 0)
    return ending(bits);
  std::string index = bits < size ? "" : std::to_string(bits / size);
  return "[" + index + "]" + path(element, bits % size, inMember);
}

std::string pathInRecord(const DICompositeType *record, uint64_t bits, bool inMember) {
  const DIDerivedType *found = nullptr;
  bool several = false;
  for (const DINode *node : record->getElements()) {
    const auto *member = dyn_cast_or_null<DIDerivedType>(node);
    if (!member || member->isStaticMember() || (member->getTag() != dwarf::DW_TAG_member && member->getTag() != dwarf::DW_TAG_inheritance))
      continue;
    uint64_t begin = member->getOffsetInBits();
    const auto *array = dyn_cast_or_null<DICompositeType>(plain(member->getBaseType()));
    bool open = array && array->getTag() == dwarf::DW_TAG_array_type && member->getSizeInBits() == 0;
    // An access to bit fields begins at their first byte.
    bool touches = begin < bits + 8 && (open || bits < begin + member->getSizeInBits());
    if (touches && found && member->isBitField())
      several = true;
    else if (touches && !found)
      found = member;
  }
  if (!found)
    return ending(bits);
  uint64_t rest = bits > found->getOffsetInBits() ? bits - found->getOffsetInBits() : 0;
  StringRef name = found->getName();
  const auto *nameless = dyn_cast_or_null<DICompositeType>(plain(found->getBaseType()));
  if (nameless && (found->getTag() == dwarf::DW_TAG_inheritance || name.empty()))
    return pathInRecord(nameless, rest, inMember);
  if (inMember && name.starts_with("_"))
    return ending(bits);
  return "." + name.str() + (several ? ".." : "") + path(found->getBaseType(), rest, true);
}

std::string path(const DIType *type, uint64_t bits, bool inMember) {
  const auto *composite = dyn_cast_or_null<DICompositeType>(plain(type));
  switch (composite ? unsigned(composite->getTag()) : 0) {
  case dwarf::DW_TAG_array_type:
    return pathInArray(composite, bits, inMember);
  case dwarf::DW_TAG_structure_type:
  case dwarf::DW_TAG_class_type:
    return pathInRecord(composite, bits, inMember);
  default:
    return ending(bits);
  }
}

/// A type's name as LLVM's types have it: with its scopes, without template arguments.
std::string scoped(const DIScope *scope, StringRef name) {
  std::string qualified = name.substr(0, name.find('<')).str();
  for (; scope; scope = scope->getScope()) {
    bool isNamespace = isa<DINamespace>(scope);
    StringRef outer = isNamespace && scope->getName().empty() ? "(anonymous namespace)" : scope->getName();
    if (isNamespace || isa<DICompositeType>(scope))
      qualified = outer.substr(0, outer.find('<')).str() + "::" + qualified;
  }
  return qualified;
}

char *copy(const std::string &text) { return text.empty() ? nullptr : strdup(text.c_str()); }

/// What identifies a record in all modules; empty for other types.
std::string keyOf(const DIType *type) {
  const auto *record = dyn_cast_or_null<DICompositeType>(plain(type));
  if (!record || record->getTag() == dwarf::DW_TAG_array_type || record->getTag() == dwarf::DW_TAG_enumeration_type)
    return "";
  if (!record->getIdentifier().empty())
    return record->getIdentifier().str();
  std::string key = record->getName().str() + ":" + std::to_string(record->getLine()) + ":" + std::to_string(record->getSizeInBits());
  const auto *first = record->getElements().empty() ? nullptr : dyn_cast_or_null<DIType>(record->getElements()[0]);
  return first ? key + ":" + first->getName().str() : key;
}

/// The last two columns of a line: the key of a type or of its elements, and whether it is an array.
std::string contentOf(const DIType *type, bool inArray = false) {
  const auto *array = dyn_cast_or_null<DICompositeType>(plain(type));
  if (array && array->getTag() == dwarf::DW_TAG_array_type)
    return contentOf(array->getBaseType(), true);
  return keyOf(type) + (inArray ? "\t1\n" : "\t0\n");
}

std::string layoutOf(const DICompositeType *record, const std::string &key) {
  std::string lines = "record\t" + key + "\t" + std::to_string(record->getSizeInBits() / 8) + "\n";
  lines += "file\t" + key + "\t" + record->getFilename().str() + "\n";
  for (const DINode *node : record->getElements()) {
    const auto *member = dyn_cast_or_null<DIDerivedType>(node);
    bool isBase = member && member->getTag() == dwarf::DW_TAG_inheritance;
    if (!member || member->isStaticMember() || member->isVirtual() || member->isArtificial() || (!isBase && member->getTag() != dwarf::DW_TAG_member))
      continue;
    uint64_t start = member->getOffsetInBits(), size = member->getSizeInBits();
    bool isOpen = isBase || (size == 0 && start + 64 > record->getSizeInBits());
    lines += (isBase ? "base\t" : "member\t") + key + "\t" + member->getName().str() + "\t" + std::to_string(start / 8) + "\t" +
             (isOpen ? "open" : std::to_string((start + size + 7) / 8)) + "\t" + contentOf(member->getBaseType());
    if (member->getAlignInBytes() != 0)
      lines += "aligned\t" + key + "\t" + std::to_string(member->getAlignInBytes()) + "\n";
  }
  return lines;
}

} // namespace

extern "C" {

/// The records that a module's debug information describes, by the name of their LLVM type: the instances of a template have one name.
struct AtomfixRecords {
  StringMap<SmallVector<const DICompositeType *, 1>> named;

  void add(const std::string &name, const DICompositeType *record) {
    if (!record->isForwardDecl())
      named[name].push_back(record);
  }
};

AtomfixRecords *atomfix_records(LLVMModuleRef module) {
  auto *records = new AtomfixRecords();
  DebugInfoFinder finder;
  finder.processModule(*unwrap(module));
  for (const DIType *type : finder.types()) {
    const auto *record = dyn_cast<DICompositeType>(type);
    const auto *renamed = dyn_cast<DIDerivedType>(type);
    if (record && !record->getName().empty()) {
      records->add(scoped(record->getScope(), record->getName()), record);
    } else if (renamed && renamed->getTag() == dwarf::DW_TAG_typedef) {
      // `typedef struct { .. } name`: the compiler names the record so.
      record = dyn_cast_or_null<DICompositeType>(renamed->getBaseType());
      if (record && record->getName().empty())
        records->add(scoped(renamed->getScope(), renamed->getName()), record);
    }
  }
  return records;
}

void atomfix_records_free(AtomfixRecords *records) { delete records; }

/// What follows a record's name for the bytes at an offset (`.lock`, `.slots[].next`), to be freed; null when nothing is known, or
/// records of that name disagree.
char *atomfix_field_path(const AtomfixRecords *records, const char *name, size_t size, uint64_t offset) {
  std::string agreed;
  auto found = records->named.find(StringRef(name, size));
  if (found == records->named.end())
    return nullptr;
  for (const DICompositeType *record : found->second) {
    std::string one = path(record, offset * 8, /*inMember=*/false);
    if (!agreed.empty() && one != agreed)
      return nullptr;
    agreed = std::move(one);
  }
  return copy(agreed);
}

/// The same for a global variable.
char *atomfix_global_path(LLVMValueRef global, uint64_t offset) {
  SmallVector<DIGlobalVariableExpression *, 1> described;
  if (const auto *variable = dyn_cast<GlobalVariable>(unwrap(global)))
    variable->getDebugInfo(described);
  return described.size() == 1 ? copy(path(described[0]->getVariable()->getType(), offset * 8, /*inMember=*/false)) : nullptr;
}

/// The records and globals that a module describes, as `Module::layouts` defines the text; to be freed.
char *atomfix_layouts(LLVMModuleRef module) {
  std::string lines;
  DebugInfoFinder finder;
  finder.processModule(*unwrap(module));
  for (const DIType *type : finder.types()) {
    const auto *record = dyn_cast<DICompositeType>(type);
    bool isTypedef = type->getTag() == dwarf::DW_TAG_typedef;
    std::string key = record || isTypedef ? keyOf(type) : "";
    if (key.empty())
      continue;
    // Typedefs inside classes, such as `value_type`, count only where the record has no other name.
    if (!type->getName().empty() && (record || plain(type)->getName().empty() || !isa_and_nonnull<DIType>(type->getScope())))
      lines += "name\t" + key + "\t" + scoped(type->getScope(), type->getName()) + "\n";
    if (!type->getName().empty() && (record || (plain(type) == cast<DIDerivedType>(type)->getBaseType() && plain(type)->getName().empty())))
      lines += "spelled\t" + key + "\t" + scoped(type->getScope(), type->getName()) + "\n";
    if (record && !record->isForwardDecl())
      lines += layoutOf(record, key);
  }
  for (const GlobalVariable &global : unwrap(module)->globals()) {
    SmallVector<DIGlobalVariableExpression *, 1> described;
    global.getDebugInfo(described);
    if (described.size() == 1)
      lines += (global.hasLocalLinkage() ? "static\t" : "global\t") + global.getName().str() + "\t" + contentOf(described[0]->getVariable()->getType());
  }
  return copy(lines);
}

/// The scope, base name and whole name of a function, and 1 for a constructor or destructor, with tabs between them; to be freed.
char *atomfix_name_parts(const char *mangled, size_t size) {
  std::string name(mangled, size);
  ItaniumPartialDemangler parts;
  if (!StringRef(name).starts_with("_Z") || parts.partialDemangle(name.c_str()) || !parts.isFunction())
    return nullptr;
  std::string line;
  for (char *part : {parts.getFunctionDeclContextName(nullptr, nullptr), parts.getFunctionBaseName(nullptr, nullptr), parts.getFunctionName(nullptr, nullptr)}) {
    line += std::string(part ? part : "") + "\t";
    free(part);
  }
  return copy(line + (parts.isCtorOrDtor() ? "1" : "0"));
}

} // extern "C"
