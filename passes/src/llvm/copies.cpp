// Gives threads their own copies of static variables, from the time that two of them meet. Each lock has two words for that:
//
//   users    the threads that have entered one of its functions, but for those that found 0 here and have left
//   state    of each thread: outside, inside with the program's own variables, or with its copies for good
//
// So `users` never returns to 0 once two threads have met, and every thread changes to its copies at its next entry.

#include "llvm-c/Core.h"
#include "llvm/IR/IRBuilder.h"
#include "llvm/IR/Module.h"
#include "llvm/IR/ReplaceConstant.h"
#include "llvm/Transforms/Utils/BasicBlockUtils.h"
#include "llvm/Transforms/Utils/EscapeEnumerator.h"

using namespace llvm;

namespace {

enum State : uint64_t { OUTSIDE, INSIDE, COPYING };

/// One for the whole linked file.
GlobalVariable *word(Module &module, const Twine &name, GlobalValue::ThreadLocalMode mode) {
  if (GlobalVariable *known = module.getNamedGlobal(name.str()))
    return known;
  Type *type = Type::getInt64Ty(module.getContext());
  auto *made = new GlobalVariable(module, type, false, GlobalValue::WeakODRLinkage, Constant::getNullValue(type), name, nullptr, mode);
  made->setVisibility(GlobalValue::HiddenVisibility);
  return made;
}

Value *state(IRBuilder<> &builder, unsigned lock) {
  Module &module = *builder.GetInsertBlock()->getModule();
  return builder.CreateThreadLocalAddress(word(module, "__atomfix_copies_state_" + Twine(lock), GlobalValue::GeneralDynamicTLSModel));
}

Value *is_in(IRBuilder<> &builder, unsigned lock, State wanted) {
  return builder.CreateICmpEQ(builder.CreateLoad(builder.getInt64Ty(), state(builder, lock)), builder.getInt64(wanted));
}

bool is_used_only_by_code(const Value *value) {
  return all_of(value->users(), [](const User *user) {
    const auto *call = dyn_cast<CallBase>(user);
    return isa<ConstantExpr>(user) ? is_used_only_by_code(user) : isa<Instruction>(user) && !(call && call->isInlineAsm());
  });
}

} // namespace

/// 0 if it cannot be copied.
extern "C" uint64_t atomfix_copyable_bytes(LLVMValueRef value) {
  const auto *variable = dyn_cast<GlobalVariable>(unwrap(value));
  if (!variable || !variable->hasLocalLinkage() || variable->isThreadLocal() || variable->hasSection() || !is_used_only_by_code(variable))
    return 0;
  return variable->getDataLayout().getTypeAllocSize(variable->getValueType());
}

extern "C" void atomfix_copy_for_threads(LLVMValueRef value, unsigned lock) {
  auto *variable = unwrap<GlobalVariable>(value);
  auto *copy = new GlobalVariable(*variable->getParent(), variable->getValueType(), false, GlobalValue::InternalLinkage, variable->getInitializer(),
                                  variable->getName() + ".copy", nullptr, GlobalValue::GeneralDynamicTLSModel);
  copy->setAlignment(variable->getAlign());
  convertUsersOfConstantsToInstructions({variable});
  DenseMap<Instruction *, Value *> addresses;
  for (Use *use : to_vector(make_pointer_range(variable->uses()))) {
    auto *place = dyn_cast<Instruction>(use->getUser());
    if (!place)
      continue;
    if (auto *phi = dyn_cast<PHINode>(place))
      place = phi->getIncomingBlock(*use)->getTerminator();
    IRBuilder<> builder(place);
    Value *&address = addresses[place];
    if (!address) {
      Value *is_copying = is_in(builder, lock, COPYING);
      address = builder.CreateSelect(is_copying, builder.CreateThreadLocalAddress(copy), variable);
    }
    use->set(address);
  }
}

extern "C" void atomfix_detect_overlap(LLVMValueRef value, unsigned lock) {
  Function &function = *unwrap<Function>(value);
  GlobalVariable *users = word(*function.getParent(), "__atomfix_copies_users_" + Twine(lock), GlobalValue::NotThreadLocal);
  SmallVector<Instruction *> exits;
  for (EscapeEnumerator escapes(function); IRBuilder<> *at = escapes.Next();)
    exits.push_back(&*at->GetInsertPoint());
  // Locals must stay in the first block.
  BasicBlock &entry = function.getEntryBlock();
  for (Instruction &instruction : make_early_inc_range(entry))
    if (auto *local = dyn_cast<AllocaInst>(&instruction); local && local->isStaticAlloca() && local != &entry.front())
      local->moveBefore(entry.begin());
  IRBuilder<> builder(&entry, entry.getFirstNonPHIOrDbgOrAlloca());
  auto only_if = [&](Value *condition) { builder.SetInsertPoint(SplitBlockAndInsertIfThen(condition, builder.GetInsertPoint(), false)); };
  Value *is_outermost = is_in(builder, lock, OUTSIDE);
  only_if(is_outermost);
  Value *others = builder.CreateAtomicRMW(AtomicRMWInst::Add, users, builder.getInt64(1), Align(8), AtomicOrdering::Acquire);
  Value *entered = builder.CreateSelect(builder.CreateIsNull(others), builder.getInt64(INSIDE), builder.getInt64(COPYING));
  builder.CreateStore(entered, state(builder, lock));
  for (Instruction *exit : exits) {
    builder.SetInsertPoint(exit);
    only_if(builder.CreateAnd(is_outermost, is_in(builder, lock, INSIDE)));
    builder.CreateStore(builder.getInt64(OUTSIDE), state(builder, lock));
    builder.CreateAtomicRMW(AtomicRMWInst::Sub, users, builder.getInt64(1), Align(8), AtomicOrdering::Release);
  }
}
