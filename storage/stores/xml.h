// Reads the XML of S3 and STS responses: elements and text, without recursion and without a tree.
// Attributes and comments are skipped. A document type is an error, so no entity is defined.
//
// Threads: any. Pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace garam::storage {

// Calls `visit` at the end of each element. `path` is such as "Error/Code". `text` is what follows
// the element's last child, so all of it in a leaf. Returns false unless `document` is one complete
// element with at most 16 levels; the calls until then have no meaning.
bool VisitXml(std::string_view document,
              const std::function<void(std::string_view path, const std::string& text)>& visit);

// The text of the first element with that name; empty if there is none or the document is invalid.
std::string XmlText(std::string_view document, std::string_view name);

}  // namespace garam::storage
