// Merging many modules at once, and dividing one by the compile units of its debug information. `linking.rs` declares exactly these.

#include "llvm-c/Core.h"
#include "llvm/ADT/SetVector.h"
#include "llvm/Bitcode/BitcodeReader.h"
#include "llvm/Bitcode/BitcodeWriter.h"
#include "llvm/IR/Constants.h"
#include "llvm/IR/DebugInfoMetadata.h"
#include "llvm/IR/InstIterator.h"
#include "llvm/IR/Instructions.h"
#include "llvm/IR/Module.h"
#include "llvm/Linker/Linker.h"
#include "llvm/Support/MemoryBufferRef.h"
#include "llvm/Transforms/Utils/ValueMapper.h"

using namespace llvm;

namespace {

/// The definitions of each part. A function belongs to its compile unit, and a variable to the first part that uses it.
struct Division {
  std::vector<std::vector<GlobalValue *>> parts{1};
  DenseMap<const GlobalValue *, size_t> owners;
  /// Used by a part that does not own them.
  SetVector<GlobalValue *> shared;

  explicit Division(Module &module) {
    // A crate is linked before its dependencies. They come first here, so that what they own does not depend on it.
    DenseMap<const DICompileUnit *, size_t> places;
    const std::vector<DICompileUnit *> units(module.debug_compile_units_begin(), module.debug_compile_units_end());
    for (const DICompileUnit *unit : reverse(units)) {
      places[unit] = parts.size();
      parts.emplace_back();
    }
    for (Function &function : module)
      if (!function.isDeclaration())
        give(&function, function.getSubprogram() ? places.lookup(function.getSubprogram()->getUnit()) : 0);
    for (GlobalAlias &alias : module.aliases())
      give(&alias, owners.lookup(alias.getAliaseeObject()));
    // An alias lies with what it names, and `llvm.used` keeps only what its own module defines.
    for (GlobalAlias &alias : module.aliases())
      give(alias.getAliaseeObject(), 0);
    for (GlobalVariable &variable : module.globals())
      if (!variable.hasLocalLinkage())
        give(&variable, 0);
    for (size_t part = 0; part < parts.size(); part++)
      follow(part);
  }

  void give(GlobalValue *value, size_t part) {
    if (value && !value->isDeclaration() && owners.try_emplace(value, part).second)
      parts[part].push_back(value);
  }

  void follow(size_t part) {
    SmallPtrSet<const Constant *, 32> seen;
    // The list grows meanwhile.
    for (size_t next = 0; next < parts[part].size(); next++) {
      GlobalValue *definition = parts[part][next];
      use(*definition, part, seen);
      if (auto *function = dyn_cast<Function>(definition))
        for (Instruction &instruction : instructions(*function))
          use(instruction, part, seen);
    }
  }

  void use(User &user, size_t part, SmallPtrSetImpl<const Constant *> &seen) {
    for (Value *operand : user.operand_values()) {
      auto *constant = dyn_cast_or_null<Constant>(operand);
      if (!constant || isa<ConstantData>(constant) || !seen.insert(constant).second)
        continue;
      auto *global = dyn_cast<GlobalValue>(constant);
      if (!global) {
        use(*constant, part, seen);
        continue;
      }
      give(global, part);
      if (!global->isDeclaration() && owners.lookup(global) != part)
        shared.insert(global);
    }
  }
};

/// Lets other parts refer to a definition. Demanglers drop the suffix, which keeps it apart from the symbols of other objects.
/// `capture/src/coverage.rs` knows it too.
void promote(GlobalValue &value) {
  if (value.hasLinkOnceLinkage())
    value.setLinkage(GlobalValue::WeakODRLinkage);
  if (!value.hasLocalLinkage())
    return;
  value.setName(value.getName() + ".llvm.0");
  value.setLinkage(GlobalValue::ExternalLinkage);
  value.setVisibility(GlobalValue::HiddenVisibility);
}

/// A module with some definitions, which declares what they use in the order of its first use. It takes the bodies out of the whole.
struct Part final : ValueMaterializer {
  Module module;
  ValueToValueMapTy copies;

  Part(const Module &whole, ArrayRef<GlobalValue *> definitions) : module("part", whole.getContext()) {
    module.setSourceFileName(whole.getSourceFileName());
    module.setDataLayout(whole.getDataLayout());
    module.setTargetTriple(whole.getTargetTriple());
    for (const GlobalValue *definition : definitions)
      copies[definition] = begin(*definition);
    for (GlobalValue *definition : definitions)
      fill(*definition, *cast<GlobalValue>(copies[definition]));
    if (const NamedMDNode *flags = whole.getModuleFlagsMetadata())
      for (const MDNode *flag : flags->operands())
        module.getOrInsertModuleFlagsMetadata()->addOperand(MapMetadata(flag, copies, RF_None, nullptr, this));
    NamedMDNode *units = module.getOrInsertNamedMetadata("llvm.dbg.cu");
    units->clearOperands();
    for (const DICompileUnit *unit : whole.debug_compile_units())
      if (auto copy = copies.getMappedMD(unit))
        units->addOperand(cast<MDNode>(*copy));
  }

  Value *materialize(Value *value) override {
    const auto *global = dyn_cast<GlobalValue>(value);
    return global ? declare(*global) : nullptr;
  }

  GlobalObject *declare(const GlobalValue &old) {
    const auto linkage = old.hasExternalWeakLinkage() ? GlobalValue::ExternalWeakLinkage : GlobalValue::ExternalLinkage;
    const GlobalObject *object = old.getAliaseeObject();
    GlobalObject *declared;
    if (const auto *function = dyn_cast<Function>(object)) {
      Function *copy = Function::Create(function->getFunctionType(), linkage, old.getAddressSpace(), old.getName(), &module);
      copy->copyAttributesFrom(function);
      copy->setPersonalityFn(nullptr);
      declared = copy;
    } else {
      const auto *variable = cast<GlobalVariable>(object);
      auto *copy = new GlobalVariable(module, old.getValueType(), variable->isConstant(), linkage, nullptr, old.getName(), nullptr,
                                      old.getThreadLocalMode(), old.getAddressSpace());
      copy->copyAttributesFrom(variable);
      declared = copy;
    }
    declared->setVisibility(old.getVisibility());
    declared->setDSOLocal(old.isDSOLocal());
    return declared;
  }

  GlobalValue *begin(const GlobalValue &old) {
    if (isa<GlobalAlias>(old)) {
      GlobalAlias *copy = GlobalAlias::create(old.getValueType(), old.getAddressSpace(), old.getLinkage(), old.getName(), &module);
      copy->copyAttributesFrom(cast<GlobalAlias>(&old));
      return copy;
    }
    GlobalObject *copy = declare(old);
    copy->setLinkage(old.getLinkage());
    if (const Comdat *group = old.getComdat()) {
      copy->setComdat(module.getOrInsertComdat(group->getName()));
      copy->getComdat()->setSelectionKind(group->getSelectionKind());
    }
    return copy;
  }

  void fill(GlobalValue &old, GlobalValue &copy) {
    if (auto *function = dyn_cast<Function>(&old)) {
      Function &moved = cast<Function>(copy);
      moved.copyAttributesFrom(function);
      moved.copyMetadata(function, 0);
      moved.stealArgumentListFrom(*function);
      moved.splice(moved.end(), function);
      RemapFunction(moved, copies, RF_IgnoreMissingLocals, nullptr, this);
    } else if (const auto *variable = dyn_cast<GlobalVariable>(&old)) {
      cast<GlobalVariable>(copy).setInitializer(MapValue(variable->getInitializer(), copies, RF_None, nullptr, this));
    } else {
      cast<GlobalAlias>(copy).setAliasee(MapValue(cast<GlobalAlias>(old).getAliasee(), copies, RF_None, nullptr, this));
    }
  }
};

/// A module whose bodies are still to be read, and its symbols by their numbers. Reading bodies may add and remove intrinsics.
struct Unread {
  std::unique_ptr<Module> module;
  std::vector<WeakTrackingVH> symbols;

  Unread(StringRef bitcode, LLVMContext &context) {
    if (!errorToBool(getLazyBitcodeModule(MemoryBufferRef(bitcode, "crate"), context).moveInto(module)))
      for (GlobalValue &symbol : module->global_values())
        symbols.emplace_back(&symbol);
  }
};

/// The constants that a symbol uses, in the order in which the linker meets them.
struct Uses {
  SmallSetVector<const Constant *, 32> constants;

  explicit Uses(const GlobalValue &symbol) {
    add(symbol.operand_values());
    if (const auto *function = dyn_cast<Function>(&symbol))
      for (const Instruction &instruction : instructions(*function)) {
        add(instruction.operand_values());
        for (const DbgVariableRecord &record : filterDbgVars(instruction.getDbgRecordRange()))
          add(record.location_ops());
      }
  }

  template <class Values> void add(Values values) {
    for (const Value *value : values) {
      const auto *constant = dyn_cast_or_null<Constant>(value);
      if (constant && !isa<ConstantData>(constant) && constants.insert(constant) && !isa<GlobalValue>(constant))
        add(constant->operand_values());
    }
  }
};

} // namespace

extern "C" {

struct AtomfixBitcode {
  const char *data;
  size_t size;
};

struct AtomfixSymbol {
  uint32_t number;
  const uint32_t *uses;
  size_t count;
};

struct AtomfixInput {
  AtomfixBitcode bitcode;
  const AtomfixSymbol *stubs;
  size_t count;
};

/// Hands out each symbol with the numbers of those that it uses. Returns 0, or 1 if the module cannot be read.
int atomfix_each_symbol(AtomfixBitcode bitcode, void (*take)(void *, LLVMValueRef, const uint32_t *, size_t), void *state) {
  LLVMContext context;
  const Unread read(StringRef(bitcode.data, bitcode.size), context);
  DenseMap<const Value *, uint32_t> numbers;
  for (Value *symbol : read.symbols)
    numbers.try_emplace(symbol, numbers.size());
  for (Value *value : read.symbols) {
    auto *symbol = cast<GlobalValue>(value);
    if (errorToBool(symbol->materialize()))
      return 1;
    SmallVector<uint32_t, 32> uses;
    for (const Constant *constant : Uses(*symbol).constants)
      if (auto found = numbers.find(constant); found != numbers.end())
        uses.push_back(found->second);
    take(state, wrap(symbol), uses.data(), uses.size());
  }
  return !read.module;
}

/// Reads all bodies but those of the stubs, which only name what they use. `linking.rs` knows their attribute.
static bool read_with_stubs(Unread &read, ArrayRef<AtomfixSymbol> stubs) {
  LLVMContext &context = read.module->getContext();
  // Of equal struct types the linker keeps the name that it meets first, which may be in any body. rustc rarely names a type.
  if (!read.module->getIdentifiedStructTypes().empty())
    stubs = {};
  std::vector<std::pair<Instruction *, AtomfixSymbol>> ends;
  for (const AtomfixSymbol &stub : stubs) {
    Value *symbol = read.symbols.at(stub.number);
    if (auto *function = dyn_cast<Function>(symbol); function && function->isMaterializable()) {
      function->setIsMaterializable(false);
      function->addFnAttr("atomfix-stub");
      ends.emplace_back(new UnreachableInst(context, BasicBlock::Create(context, "", function)), stub);
    }
  }
  // This also runs the verifier, which would refuse an intrinsic as an argument.
  if (errorToBool(read.module->materializeAll()))
    return false;
  FunctionType *type = FunctionType::get(Type::getVoidTy(context), true);
  for (const auto &[end, stub] : ends) {
    SmallVector<Value *, 32> uses;
    for (uint32_t number : ArrayRef(stub.uses, stub.count))
      if (Value *used = read.symbols.at(number))
        uses.push_back(used);
    CallInst::Create(type, PoisonValue::get(PointerType::getUnqual(context)), uses, "", end->getIterator());
  }
  return true;
}

/// Links the modules in their order. Returns 0, 1 if one cannot be read, or 2 if it does not link.
///
/// One linker takes them all, since each new one first walks the whole destination.
int atomfix_link(LLVMModuleRef raw, const AtomfixInput *inputs, size_t count) {
  Module &module = *unwrap(raw);
  Linker linker(module);
  for (const AtomfixInput &input : ArrayRef(inputs, count)) {
    Unread read(StringRef(input.bitcode.data, input.bitcode.size), module.getContext());
    if (!read.module || !read_with_stubs(read, ArrayRef(input.stubs, input.count)))
      return 1;
    // clang and rustc name the vendor differently.
    read.module->setTargetTriple(module.getTargetTriple());
    if (linker.linkInModule(std::move(read.module)))
      return 2;
  }
  return 0;
}

/// Hands out the bitcode of each part. It hands out none if assembly or an ifunc of the module could need a local symbol of another part.
void atomfix_divide(LLVMModuleRef raw, void (*take)(void *, AtomfixBitcode), void *context) {
  Module &module = *unwrap(raw);
  if (!module.getModuleInlineAsm().empty() || !module.ifunc_empty())
    return;
  const Division division(module);
  for (GlobalValue *value : division.shared)
    promote(*value);
  for (const auto &definitions : division.parts) {
    if (definitions.empty())
      continue;
    SmallVector<char, 0> bytes;
    raw_svector_ostream stream(bytes);
    WriteBitcodeToFile(Part(module, definitions).module, stream);
    take(context, {bytes.data(), bytes.size()});
  }
}
}
