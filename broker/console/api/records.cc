#include "broker/console/api/route.h"

namespace garam::console {

std::vector<Route> RecordRoutes() { return {}; }

}  // namespace garam::console
