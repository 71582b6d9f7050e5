// Calls that go to a copy of their callee under a condition. `watch.rs` declares these.

#include "llvm-c/Core.h"
#include "llvm/IR/Instructions.h"
#include "llvm/IR/MDBuilder.h"
#include "llvm/Transforms/Utils/CallPromotionUtils.h"

using namespace llvm;

/// Puts a call of `other` beside a call, which runs in its place if the condition holds, as it rarely does. Returns the new call.
extern "C" LLVMValueRef atomfix_call_instead(LLVMValueRef callRef, LLVMValueRef condition, LLVMValueRef other) {
  auto *call = unwrap<CallBase>(callRef);
  CallBase &copy = versionCallSite(*call, call->getCalledOperand(), MDBuilder(call->getContext()).createUnlikelyBranchWeights());
  cast<BranchInst>(copy.getParent()->getSinglePredecessor()->getTerminator())->setCondition(unwrap(condition));
  copy.setCalledOperand(unwrap(other));
  return wrap(&copy);
}
