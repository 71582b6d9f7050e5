// Gives calls that overlap their own copies of static variables. Each variable has a table of slots, each with an owner and a copy.
// A function claims a slot for its thread when it begins, and restores the former owner when it returns. If that frees the slot, it clears
// the copy: the program could not wipe a secret there.
//
// The copies are static data, so they take nothing from any thread's stack or thread-local storage, and are safe in a signal handler.
// To share a slot is always safe, since the original shares the variable. So a thread uses again a slot that it still owns, as after an
// exception or in a recursion, and calls that find every slot taken share a spare one.

#include "llvm-c/Core.h"
#include "llvm/ADT/SetVector.h"
#include "llvm/IR/IRBuilder.h"
#include "llvm/IR/Module.h"
#include "llvm/IR/ReplaceConstant.h"
#include "llvm/Transforms/Utils/BasicBlockUtils.h"

using namespace llvm;

namespace {

constexpr uint64_t SLOT_BITS = 8, SLOTS = 1 << SLOT_BITS, CACHE_LINE = 64;

bool is_used_only_by_code(const Value *value) {
  return all_of(value->users(), [](const User *user) {
    const auto *call = dyn_cast<CallBase>(user);
    return isa<ConstantExpr>(user) ? is_used_only_by_code(user) : isa<Instruction>(user) && !(call && call->isInlineAsm());
  });
}

Align slot_alignment(const GlobalVariable &variable) { return std::max(Align(CACHE_LINE), variable.getDataLayout().getPreferredAlign(&variable)); }

/// No two slots share a cache line.
uint64_t slot_bytes(const GlobalVariable &variable) {
  return alignTo(variable.getDataLayout().getTypeAllocSize(variable.getValueType()), slot_alignment(variable));
}

GlobalVariable *table(Module &module, const Twine &name, uint64_t bytes, Align alignment) {
  Type *type = ArrayType::get(ArrayType::get(Type::getInt8Ty(module.getContext()), bytes), SLOTS + 1);
  auto *made = new GlobalVariable(module, type, false, GlobalValue::InternalLinkage, Constant::getNullValue(type), name);
  made->setAlignment(alignment);
  return made;
}

Value *element(IRBuilder<> &builder, GlobalVariable *table, Value *slot) {
  return builder.CreateInBoundsGEP(table->getValueType(), table, {builder.getInt64(0), slot});
}

/// Makes a function hold a slot. Returns its copy, at the start of the function's own code.
Value *hold_slot(Function &function, GlobalVariable *owners, GlobalVariable *copies, uint64_t bytes) {
  // Locals must stay in the first block.
  BasicBlock &entry = function.getEntryBlock();
  for (Instruction &instruction : make_early_inc_range(entry))
    if (auto *local = dyn_cast<AllocaInst>(&instruction); local && local->isStaticAlloca() && local != &entry.front())
      local->moveBefore(entry.begin());
  BasicBlock *body = entry.splitBasicBlock(entry.getFirstNonPHIOrDbgOrAlloca());
  BasicBlock *probe = BasicBlock::Create(function.getContext(), "", &function, body), *next = BasicBlock::Create(function.getContext(), "", &function, body);
  entry.getTerminator()->eraseFromParent();

  IRBuilder<> builder(&entry);
  Type *word = builder.getInt64Ty();
  Value *thread = builder.CreatePtrToInt(builder.CreateIntrinsic(builder.getPtrTy(), Intrinsic::thread_pointer, {}), word);
  // Fibonacci hashing: the first slot that a thread tries is seldom that of another.
  Value *first = builder.CreateLShr(builder.CreateMul(thread, builder.getInt64(0x9e3779b97f4a7c15)), 64 - SLOT_BITS);
  builder.CreateBr(probe);

  builder.SetInsertPoint(probe);
  PHINode *tried = builder.CreatePHI(word, 2);
  Value *claim = builder.CreateAtomicCmpXchg(element(builder, owners, tried), builder.getInt64(0), thread, Align(8), AtomicOrdering::Acquire,
                                             AtomicOrdering::Acquire);
  Value *owner = builder.CreateExtractValue(claim, 0);
  builder.CreateCondBr(builder.CreateOr(builder.CreateExtractValue(claim, 1), builder.CreateICmpEQ(owner, thread)), body, next);

  builder.SetInsertPoint(next);
  Value *following = builder.CreateAnd(builder.CreateAdd(tried, builder.getInt64(1)), SLOTS - 1);
  builder.CreateCondBr(builder.CreateICmpEQ(following, first), body, probe);
  tried->addIncoming(first, &entry);
  tried->addIncoming(following, next);

  builder.SetInsertPoint(body, body->begin());
  PHINode *slot = builder.CreatePHI(word, 2);
  slot->addIncoming(tried, probe);
  slot->addIncoming(builder.getInt64(SLOTS), next);
  Value *copy = element(builder, copies, slot);
  SmallVector<Instruction *> returns;
  for (BasicBlock &block : function)
    if (isa<ReturnInst>(block.getTerminator()))
      returns.push_back(block.getTerminator());
  for (Instruction *end : returns) {
    builder.SetInsertPoint(end);
    builder.SetInsertPoint(SplitBlockAndInsertIfThen(builder.CreateIsNull(owner), end->getIterator(), false));
    builder.CreateMemSet(copy, builder.getInt8(0), bytes, copies->getAlign());
    builder.SetInsertPoint(end);
    builder.CreateAlignedStore(owner, element(builder, owners, slot), Align(8))->setAtomic(AtomicOrdering::Release);
  }
  return copy;
}

} // namespace

/// The bytes of each copy, padding included. 0 if it cannot be copied.
extern "C" uint64_t atomfix_copyable_bytes(LLVMValueRef value) {
  const auto *variable = dyn_cast<GlobalVariable>(unwrap(value));
  if (!variable || !variable->hasLocalLinkage() || variable->isThreadLocal() || variable->hasSection() || !is_used_only_by_code(variable))
    return 0;
  return slot_bytes(*variable);
}

extern "C" void atomfix_copy_for_calls(LLVMModuleRef of, const LLVMValueRef *variables, size_t count) {
  Module &module = *unwrap(of);
  for (LLVMValueRef value : ArrayRef(variables, count)) {
    GlobalVariable &variable = *unwrap<GlobalVariable>(value);
    GlobalVariable *owners = table(module, variable.getName() + ".owners", CACHE_LINE, Align(CACHE_LINE));
    GlobalVariable *copies = table(module, variable.getName() + ".copies", slot_bytes(variable), slot_alignment(variable));
    convertUsersOfConstantsToInstructions({&variable});
    variable.removeDeadConstantUsers();
    SetVector<Function *> functions;
    for (User *user : variable.users())
      functions.insert(cast<Instruction>(user)->getFunction());
    for (Function *function : functions) {
      Value *copy = hold_slot(*function, owners, copies, module.getDataLayout().getTypeAllocSize(variable.getValueType()));
      variable.replaceUsesWithIf(copy, [&](Use &use) { return cast<Instruction>(use.getUser())->getFunction() == function; });
    }
  }
}
