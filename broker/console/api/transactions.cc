#include "broker/console/api/route.h"

namespace garam::console {

std::vector<Route> TransactionRoutes() { return {}; }

}  // namespace garam::console
