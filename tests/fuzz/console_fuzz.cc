// Fuzzes what a browser sends to the console. The first line is the command's name, and the rest its arguments. Whatever is
// accepted is a request that can be encoded.
#include "system/console/commands.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    const std::string_view text = as_text(ByteSpan(data, size));
    const std::string_view name = text.substr(0, text.find('\n'));
    const std::string_view arguments = text.substr(name.size());
    (void)console::parse_sign_in(arguments);
    const Result<console::Command> command = console::parse_command(name, arguments);
    if (!command) return 0;
    const wire::Encoded encoded = wire::encode(command->request);
    BufferChain body(encoded.head);
    body.append(encoded.attachments);
    (void)wire::decode_request(body.flatten(), static_cast<uint32_t>(encoded.head.size()));
    if (command->write) command->write({});
    return 0;
}
