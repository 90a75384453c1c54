#include "broker/console/api/route.h"

namespace garam::console {

std::vector<Route> GroupRoutes() { return {}; }

}  // namespace garam::console
