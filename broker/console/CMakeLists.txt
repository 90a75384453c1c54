# Serves the console on the HTTP port, and relays its Kafka requests. The snapshots of a tiered cluster use that relay too.
garam_library(garam_console COLD *.cc DEPS garam_backup garam_config garam_console_api garam_http)
