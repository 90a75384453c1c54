// Prints tables as Kafka's commands do: each cell is padded to the width of its column and followed
// by a tab.
#pragma once

#include <iosfwd>
#include <string>
#include <vector>

namespace garam::cli {

using Row = std::vector<std::string>;

// Each row has as many cells as `headers`.
void PrintTable(const Row& headers, const std::vector<Row>& rows, std::ostream& out);

}  // namespace garam::cli
