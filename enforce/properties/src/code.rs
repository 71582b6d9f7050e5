//! The C code of property files, as one translation unit. Each piece keeps its line and column, so clang's errors point into the file.

use monitors::specification::Code;

use crate::source::Span;
use crate::syntax::Variable;

const PRELUDE: &str = "#define _GNU_SOURCE
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#define atomfix_proceed() return 1
";

/// C source that grows piece by piece.
#[derive(Default)]
pub(crate) struct Unit {
    text: String,
    functions: usize,
}

impl Unit {
    /// Adds declarations.
    pub(crate) fn declare(&mut self, code: Span<'_>) {
        self.text += &placed(code);
    }

    /// Adds a function that evaluates an expression over the values of an event.
    pub(crate) fn condition(&mut self, variables: &[Variable<'_>], expression: Span<'_>) -> Code {
        self.function(variables, &format!("return !!({});", placed(expression)))
    }

    /// Adds a function that runs statements. It returns whether they ended by `atomfix_proceed()`.
    pub(crate) fn statements(&mut self, variables: &[Variable<'_>], statements: Span<'_>) -> Code {
        self.function(variables, &format!("{{{}}} return 0;", placed(statements)))
    }

    fn function(&mut self, variables: &[Variable<'_>], body: &str) -> Code {
        let number = self.functions;
        self.text += &format!("\nstatic int __atomfix_code{number}(const long *__values, const char *atomfix_event) {{");
        for (index, Variable { ty, name }) in variables.iter().enumerate() {
            let ty = if ty.text.is_empty() { "long".to_owned() } else { placed(*ty) };
            self.text += &format!("{ty}{} = (__typeof__({}))__values[{index}];", placed(*name), name.text);
        }
        self.text += &format!("{body}}}\n");
        self.functions += 1;
        Code(number)
    }

    /// The whole unit, with the function by which the runtime calls the pieces.
    pub(crate) fn finish(self) -> String {
        let cases: String = (0..self.functions).map(|n| format!("  case {n}: return __atomfix_code{n}(__values, __event);\n")).collect();
        let head = "int __atomfix_monitor_code(unsigned long __code, const long *__values, const char *__event)";
        format!("{PRELUDE}{}\n{head} {{\n  switch (__code) {{\n{cases}  }}\n  return 0;\n}}\n", self.text)
    }
}

fn placed(code: Span<'_>) -> String {
    // Pieces further right lose their column, or one long line would become hundreds of megabytes of blanks.
    const MOST_INDENT: usize = 200;
    let position = code.position();
    let indent = Some(position.column - 1).filter(|&indent| indent <= MOST_INDENT).unwrap_or(0);
    let file: String = position.file.bytes().map(|byte| format!("\\{byte:03o}")).collect();
    format!("\n#line {} \"{file}\"\n{}{}", position.line, " ".repeat(indent), code.text)
}
