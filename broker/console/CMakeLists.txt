# Serves the console on the HTTP port, and relays its Kafka requests.
garam_library(garam_console COLD *.cc DEPS garam_config garam_console_api garam_http)
