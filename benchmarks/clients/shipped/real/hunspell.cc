// Each thread opens a UTF-8 dictionary of its own, and spells a word whose case must be converted.
#include <fstream>
#include <hunspell.hxx>

#include "rounds.h"

static void spell(long) {
  Hunspell dictionary("words.aff", "words.dic");
  CHECK(dictionary.spell(std::string("ÉCOLE")));
  CHECK(!dictionary.spell(std::string("ECOLE")));
}

int main() {
  std::ofstream("words.aff") << "SET UTF-8\n";
  std::ofstream("words.dic") << "1\nécole\n";
  repeat_first_use(spell, 50);
}
