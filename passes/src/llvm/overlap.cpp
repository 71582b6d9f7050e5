// Wraps the calls that `overlap.rs` has marked, so that the gate can repeat them. `engine/overlap/site.rs` of the gate has the same layouts.
//
//   operands = {callee, arguments...}                 one slot of 16 bytes each
//   token = __atomfix_overlap_begin(&site, operands)
//   result = callee(arguments...)
//   __atomfix_overlap_end(&site, token, result)

#include "llvm-c/Core.h"
#include "llvm/IR/IRBuilder.h"
#include "llvm/IR/InstIterator.h"
#include "llvm/IR/Module.h"
#include "llvm/Transforms/Utils/BasicBlockUtils.h"

using namespace llvm;

extern "C" uint64_t atomfix_rest_of_object(LLVMModuleRef module, LLVMValueRef pointer);

namespace {

constexpr const char *MARK = "atomfix-overlap";
constexpr unsigned SLOT = 16;

enum Kind : uint32_t { OTHER, POINTER, VALUE_IN_MEMORY };

Value *slot(IRBuilder<> &builder, Value *operands, unsigned index) { return builder.CreateConstGEP1_32(builder.getInt8Ty(), operands, index * SLOT); }

/// The result as a word, or 0 if it cannot be compared. C++ returns small classes as integers, whose padding is undefined.
Value *result_of(IRBuilder<> &builder, CallBase *call, bool is_cxx) {
  Type *type = call->getType();
  if (type->isPointerTy())
    return builder.CreatePtrToInt(call, builder.getInt64Ty());
  const Function *callee = call->getCalledFunction();
  const bool is_defined = call->hasRetAttr(Attribute::NoUndef) || !(callee ? callee->getName().starts_with("_Z") : is_cxx);
  if (!is_defined || !(type->isIntegerTy() || type->isFloatingPointTy()))
    return builder.getInt64(0);
  return builder.CreateZExtOrTrunc(builder.CreateBitCast(call, builder.getIntNTy(type->getPrimitiveSizeInBits())), builder.getInt64Ty());
}

/// A function that makes the same call with the operands that it is given.
Function *repeater(CallBase *call, bool is_cxx) {
  IRBuilder<> builder(call->getContext());
  auto *type = FunctionType::get(builder.getInt64Ty(), {builder.getPtrTy()}, false);
  auto *function = Function::Create(type, GlobalValue::InternalLinkage, "__atomfix_repeated_call", call->getModule());
  function->setUWTableKind(UWTableKind::Default);
  builder.SetInsertPoint(BasicBlock::Create(call->getContext(), "", function));
  SmallVector<Value *> arguments;
  for (const Use &argument : call->args())
    arguments.push_back(builder.CreateLoad(argument->getType(), slot(builder, function->getArg(0), arguments.size() + 1)));
  Value *callee = call->getCalledFunction() ? call->getCalledOperand() : builder.CreateLoad(builder.getPtrTy(), function->getArg(0));
  CallInst *again = builder.CreateCall(call->getFunctionType(), callee, arguments);
  again->setAttributes(call->getAttributes());
  again->setCallingConv(call->getCallingConv());
  builder.CreateRet(result_of(builder, again, is_cxx));
  return function;
}

/// The kind of an argument, and the size of what it points to if the caller's code shows that.
std::pair<Kind, uint64_t> shape(CallBase *call, unsigned index) {
  if (!call->getArgOperand(index)->getType()->isPointerTy())
    return {OTHER, 0};
  for (Type *type : {call->getParamByValType(index), call->getParamStructRetType(index)})
    if (type)
      return {VALUE_IN_MEMORY, call->getDataLayout().getTypeAllocSize(type)};
  const uint64_t rest = atomfix_rest_of_object(wrap(call->getModule()), wrap(call->getArgOperand(index)));
  return {POINTER, rest > 0 ? rest : call->getParamDereferenceableBytes(index)};
}

GlobalVariable *site_of(CallBase *call, uint64_t key, unsigned most, bool is_cxx) {
  IRBuilder<> builder(call->getContext());
  std::vector<uint32_t> shapes(2 * most);
  for (unsigned index = 0; index < call->arg_size(); index++)
    std::tie(shapes[2 * index + 2], shapes[2 * index + 3]) = shape(call, index);
  Constant *fields = ConstantStruct::getAnon({builder.getInt64(key), repeater(call, is_cxx), builder.getInt32(0), builder.getInt32(call->arg_size() + 1),
                                              builder.getInt32(call->getType()->isPointerTy() ? POINTER : OTHER),
                                              ConstantDataArray::get(call->getContext(), shapes)});
  // Weak, so that the copies of an inline function count their calls together.
  auto *site = new GlobalVariable(*call->getModule(), fields->getType(), false, GlobalValue::WeakAnyLinkage, fields, "__atomfix_site_" + Twine(key));
  site->setVisibility(GlobalValue::HiddenVisibility);
  return site;
}

void wrap_call(CallBase *call, unsigned most, bool is_cxx) {
  uint64_t key = 0;
  const bool has_no_key = call->getFnAttr(MARK).getValueAsString().getAsInteger(10, key);
  call->removeFnAttr(MARK);
  auto fits = [&](const Use &argument) { return argument->getType()->isSized() && call->getDataLayout().getTypeAllocSize(argument->getType()) <= SLOT; };
  if (has_no_key || call->arg_size() >= most || !all_of(call->args(), fits) || call->isMustTailCall() || call->hasOperandBundles())
    return;
  // The callee's frames must lie below the caller's.
  if (!call->hasFnAttr(Attribute::AlwaysInline))
    call->addFnAttr(Attribute::NoInline);
  Module &module = *call->getModule();
  GlobalVariable *site = site_of(call, key, most, is_cxx);
  IRBuilder<> builder(&*call->getFunction()->getEntryBlock().begin());
  AllocaInst *operands = builder.CreateAlloca(ArrayType::get(builder.getInt8Ty(), SLOT * (call->arg_size() + 1)));
  operands->setAlignment(Align(SLOT));
  builder.SetInsertPoint(call);
  if (!call->getCalledFunction())
    builder.CreateStore(call->getCalledOperand(), operands);
  for (unsigned index = 0; index < call->arg_size(); index++)
    builder.CreateStore(call->getArgOperand(index), slot(builder, operands, index + 1));
  Type *word = builder.getInt64Ty(), *pointer = builder.getPtrTy();
  Value *token = builder.CreateCall(module.getOrInsertFunction("__atomfix_overlap_begin", word, pointer, pointer), {site, operands});
  if (auto *invoke = dyn_cast<InvokeInst>(call))
    builder.SetInsertPoint(SplitBlockPredecessors(invoke->getNormalDest(), {invoke->getParent()}, "")->getTerminator());
  else
    builder.SetInsertPoint(call->getNextNode());
  builder.CreateCall(module.getOrInsertFunction("__atomfix_overlap_end", builder.getVoidTy(), pointer, word, word),
                     {site, token, result_of(builder, call, is_cxx)});
}

} // namespace

extern "C" void atomfix_mark_call(LLVMValueRef call, uint64_t key) {
  unwrap<CallBase>(call)->addFnAttr(Attribute::get(unwrap(call)->getContext(), MARK, std::to_string(key)));
}

extern "C" void atomfix_wrap_marked_calls(LLVMModuleRef module, unsigned most_operands) {
  std::vector<CallBase *> marked;
  for (Function &function : *unwrap(module))
    for (Instruction &instruction : instructions(function))
      if (auto *call = dyn_cast<CallBase>(&instruction); call && call->hasFnAttr(MARK))
        marked.push_back(call);
  const bool is_cxx = any_of(*unwrap(module), [](const Function &function) { return function.getName().starts_with("_Z"); });
  for (CallBase *call : marked)
    wrap_call(call, most_operands, is_cxx);
}
