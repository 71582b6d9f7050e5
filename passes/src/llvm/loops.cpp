// Finds loops, and gives one a second version that control can move to between two iterations. `shim.rs` declares these functions.

#include "llvm-c/Core.h"
#include "llvm-c/Transforms/PassBuilder.h"
#include "llvm/ADT/SCCIterator.h"
#include "llvm/Analysis/LoopInfo.h"
#include "llvm/IR/CFG.h"
#include "llvm/IR/Constants.h"
#include "llvm/IR/Dominators.h"
#include "llvm/IR/Instructions.h"
#include "llvm/Transforms/Utils/BasicBlockUtils.h"
#include "llvm/Transforms/Utils/Cloning.h"
#include "llvm/Transforms/Utils/LoopUtils.h"

using namespace llvm;

using Report = void (*)(void *, LLVMValueRef);
/// An instruction, and the constant that it is taken to be.
using Assumption = LLVMValueRef[2];

static void reportLoop(ArrayRef<BasicBlock *> blocks, Report report, void *context) {
  for (BasicBlock *block : blocks)
    for (Instruction &one : *block)
      report(context, wrap(&one));
  report(context, nullptr);
}

extern "C" {

/// Reports the instructions of each outermost loop, and then null.
void atomfix_loops(LLVMValueRef function, Report report, void *context) {
  for (auto component = scc_begin(unwrap<Function>(function)); !component.isAtEnd(); ++component)
    if (component.hasCycle())
      reportLoop(*component, report, context);
}

/// The same for each loop that can have a second version. A loop comes before those within it, and begins with its header.
void atomfix_natural_loops(LLVMValueRef function, Report report, void *context) {
  DominatorTree dominators(*unwrap<Function>(function));
  LoopInfo loops(dominators);
  for (Loop *loop : loops.getLoopsInPreorder())
    if (loop->isSafeToClone() && !loop->getHeader()->isEHPad())
      reportLoop(loop->getBlocks(), report, context);
}

/// Reports each phi that is a constant integer under the assumptions, and then that integer.
void atomfix_constant_phis(LLVMValueRef function, const Assumption *assumed, size_t count, Report report, void *context) {
  // The map follows each value to what replaces it.
  ValueToValueMapTy map;
  Function *scratch = CloneFunction(unwrap<Function>(function), map);
  for (size_t n = 0; n < count; ++n)
    map[unwrap(assumed[n][0])]->replaceAllUsesWith(unwrap(assumed[n][1]));
  LLVMPassBuilderOptionsRef options = LLVMCreatePassBuilderOptions();
  LLVMCantFail(LLVMRunPassesOnFunction(wrap(scratch), "sccp", nullptr, options));
  LLVMDisposePassBuilderOptions(options);
  for (BasicBlock &block : *unwrap<Function>(function))
    for (PHINode &phi : block.phis())
      if (Value *value = map.lookup(&phi); isa_and_nonnull<ConstantInt>(value)) {
        report(context, wrap(&phi));
        report(context, wrap(value));
      }
  scratch->eraseFromParent();
}

/// Copies the loop of a header. In the copy the assumptions hold: those about the header's phis on entry, the others always. Both versions
/// have the same exits. Returns a branch at the start of the header, which leaves for the copy if its condition, for now true, is false.
LLVMValueRef atomfix_version_loop(LLVMBasicBlockRef headerRef, const Assumption *assumed, size_t count) {
  BasicBlock *header = unwrap(headerRef);
  DominatorTree dominators(*header->getParent());
  LoopInfo loops(dominators);
  Loop &loop = *loops.getLoopFor(header);
  formLCSSARecursively(loop, dominators, &loops, nullptr);

  ValueToValueMapTy map;
  SmallVector<BasicBlock *> copies, exits;
  for (BasicBlock *block : loop.blocks())
    map[block] = copies.emplace_back(CloneBasicBlock(block, map, ".idle", header->getParent()));
  remapInstructionsInBlocks(copies, map);
  loop.getUniqueExitBlocks(exits);
  for (BasicBlock *exit : exits)
    for (PHINode &phi : exit->phis())
      for (unsigned n = 0, end = phi.getNumIncomingValues(); n < end; ++n)
        if (loop.contains(phi.getIncomingBlock(n))) {
          Value *copy = map.lookup(phi.getIncomingValue(n));
          phi.addIncoming(copy ? copy : phi.getIncomingValue(n), cast<BasicBlock>(map[phi.getIncomingBlock(n)]));
        }
  for (PHINode &phi : header->phis()) {
    auto *copy = cast<PHINode>(map[&phi]);
    copy->removeIncomingValueIf([&](unsigned n) { return !is_contained(copies, copy->getIncomingBlock(n)); });
    copy->addIncoming(&phi, header);
  }
  for (size_t n = 0; n < count; ++n) {
    auto *copy = cast<Instruction>(map[unwrap(assumed[n][0])]);
    if (auto *phi = dyn_cast<PHINode>(copy)) {
      phi->setIncomingValueForBlock(header, unwrap(assumed[n][1]));
    } else {
      copy->replaceAllUsesWith(unwrap(assumed[n][1]));
      copy->eraseFromParent();
    }
  }
  BasicBlock *rest = header->splitBasicBlock(header->getFirstInsertionPt());
  auto *branch = BranchInst::Create(rest, copies.front(), ConstantInt::getTrue(header->getContext()));
  ReplaceInstWithInst(header->getTerminator(), branch);
  return wrap(branch);
}

} // extern "C"
