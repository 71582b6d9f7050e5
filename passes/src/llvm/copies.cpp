// Gives each call its own copy of a static variable, from the time that two calls overlap. Each variable has two flags for that:
//
//   busy   a call is using the variable itself
//   met    a call has found it busy. From then on the flags are only read, so threads share no cache line that changes.
//
// A copy lies on the stack of its call. So it takes nothing from other threads, and is safe in a signal handler. A call that does not return,
// as after an exception or in the child of a `fork`, leaves `busy` set, which only makes later calls use copies.

#include "llvm-c/Core.h"
#include "llvm/ADT/SetVector.h"
#include "llvm/IR/IRBuilder.h"
#include "llvm/IR/InstIterator.h"
#include "llvm/IR/Module.h"
#include "llvm/IR/ReplaceConstant.h"
#include "llvm/Transforms/Utils/BasicBlockUtils.h"

using namespace llvm;

namespace {

bool is_used_only_by_code(const Value *value) {
  return all_of(value->users(), [](const User *user) {
    const auto *call = dyn_cast<CallBase>(user);
    return isa<ConstantExpr>(user) ? is_used_only_by_code(user) : isa<Instruction>(user) && !(call && call->isInlineAsm());
  });
}

GlobalVariable *flag(GlobalVariable &variable, StringRef suffix) {
  Type *type = Type::getInt8Ty(variable.getContext());
  return new GlobalVariable(*variable.getParent(), type, false, GlobalValue::PrivateLinkage, Constant::getNullValue(type), variable.getName() + suffix);
}

/// Makes a function begin by choosing between the variable and a copy, and returns the chosen address.
PHINode *choose(Function &function, GlobalVariable &variable, Value *busy, Value *met) {
  // Locals must stay in the first block.
  BasicBlock &entry = function.getEntryBlock();
  for (Instruction &instruction : make_early_inc_range(entry))
    if (auto *local = dyn_cast<AllocaInst>(&instruction); local && local->isStaticAlloca() && local != &entry.front())
      local->moveBefore(entry.begin());
  BasicBlock *body = entry.splitBasicBlock(entry.getFirstNonPHIOrDbgOrAlloca());
  auto block = [&] { return BasicBlock::Create(function.getContext(), "", &function, body); };
  BasicBlock *claim = block(), *meet = block(), *copy = block();
  entry.getTerminator()->eraseFromParent();

  IRBuilder<> builder(&entry);
  LoadInst *has_met = builder.CreateAlignedLoad(builder.getInt8Ty(), met, Align(1));
  has_met->setAtomic(AtomicOrdering::Monotonic);
  builder.CreateCondBr(builder.CreateIsNull(has_met), claim, copy);
  builder.SetInsertPoint(claim);
  Value *was_busy = builder.CreateAtomicRMW(AtomicRMWInst::Xchg, busy, builder.getInt8(1), Align(1), AtomicOrdering::Acquire);
  builder.CreateCondBr(builder.CreateIsNull(was_busy), body, meet);
  builder.SetInsertPoint(meet);
  builder.CreateAlignedStore(builder.getInt8(1), met, Align(1))->setAtomic(AtomicOrdering::Monotonic);
  builder.CreateBr(copy);
  // Outside the first block, a local takes room on the stack only if this path runs.
  builder.SetInsertPoint(copy);
  AllocaInst *own = builder.CreateAlloca(variable.getValueType());
  own->setAlignment(function.getDataLayout().getPreferredAlign(&variable));
  builder.CreateBr(body);

  builder.SetInsertPoint(body, body->begin());
  PHINode *address = builder.CreatePHI(variable.getType(), 2);
  variable.replaceUsesWithIf(address, [&](Use &use) { return cast<Instruction>(use.getUser())->getFunction() == &function; });
  address->addIncoming(&variable, claim);
  address->addIncoming(own, copy);
  return address;
}

} // namespace

/// 0 if it cannot be copied.
extern "C" uint64_t atomfix_copyable_bytes(LLVMValueRef value) {
  const auto *variable = dyn_cast<GlobalVariable>(unwrap(value));
  if (!variable || !variable->hasLocalLinkage() || variable->isThreadLocal() || variable->hasSection() || !is_used_only_by_code(variable))
    return 0;
  return variable->getDataLayout().getTypeAllocSize(variable->getValueType());
}

extern "C" void atomfix_copy_on_overlap(LLVMValueRef value) {
  GlobalVariable &variable = *unwrap<GlobalVariable>(value);
  convertUsersOfConstantsToInstructions({&variable});
  variable.removeDeadConstantUsers();
  SetVector<Function *> functions;
  for (User *user : variable.users())
    functions.insert(cast<Instruction>(user)->getFunction());
  GlobalVariable *busy = flag(variable, ".busy"), *met = flag(variable, ".met");
  for (Function *function : functions) {
    SmallVector<Instruction *> exits;
    for (Instruction &instruction : instructions(*function)) {
      if (isa<ReturnInst>(instruction))
        exits.push_back(&instruction);
      // A tail call promises not to use its caller's stack.
      if (auto *call = dyn_cast<CallInst>(&instruction); call && call->isTailCall())
        call->setTailCall(false);
    }
    PHINode *address = choose(*function, variable, busy, met);
    for (Instruction *exit : exits) {
      IRBuilder<> builder(exit);
      builder.SetInsertPoint(SplitBlockAndInsertIfThen(builder.CreateICmpEQ(address, &variable), exit->getIterator(), false));
      builder.CreateAlignedStore(builder.getInt8(0), busy, Align(1))->setAtomic(AtomicOrdering::Release);
    }
  }
}
