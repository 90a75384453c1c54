#include "broker/console/api/route.h"

namespace garam::console {

std::vector<Route> SecurityRoutes() { return {}; }

}  // namespace garam::console
